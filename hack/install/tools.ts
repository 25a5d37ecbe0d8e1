/** Finds the programs that an install needs. One message says how to get all the missing ones. */

import { type Machine, SetupError } from './machine.ts';

const ENGINES = ['docker', 'podman', 'buildah'] as const;
export type Engine = (typeof ENGINES)[number];

/** The download of each tool for Linux. */
const DOWNLOADS = {
  kubectl: 'https://dl.k8s.io/release/v1.34.3/bin/linux/ARCH/kubectl',
  helm: 'https://get.helm.sh/helm-v4.1.3-linux-ARCH.tar.gz',
  kind: 'https://kind.sigs.k8s.io/dl/v0.30.0/kind-linux-ARCH',
  k3d: 'https://github.com/k3d-io/k3d/releases/latest/download/k3d-linux-ARCH',
  minikube: 'https://github.com/kubernetes/minikube/releases/latest/download/minikube-linux-ARCH',
};
type Tool = keyof typeof DOWNLOADS;

/** Returns the first container engine that works. Throws if there is none, or if a tool is missing. */
export function requireTools(machine: Machine, tools: readonly Tool[]): Engine {
  const wanted = machine.env['ENGINE'];
  // kind runs its nodes in containers, and buildah only builds images.
  const suitable = ENGINES.filter((name) => name !== 'buildah' || !tools.includes('kind'));
  const candidates = suitable.filter((name) => !wanted || name === wanted);
  if (candidates.length === 0)
    throw new SetupError(`ENGINE is ${wanted}. Use one of: ${suitable.join(', ')}.`);
  const engine = candidates.find((name) => canBuild(machine, name));
  const missing = tools
    .filter((tool) => !isInstalled(machine, tool))
    .map((tool) => `${tool === 'helm' ? 'Helm 4' : tool}:\n    ${installCommand(machine, tool)}`);
  if (engine === undefined) missing.push(engineAdvice(machine, candidates));
  else if (missing.length === 0) return engine;
  throw new SetupError(['This machine needs:', ...missing].join('\n- '));
}

function canBuild(machine: Machine, engine: Engine): boolean {
  if (!machine.succeeds(engine, 'info')) return false;
  return engine !== 'docker' || machine.succeeds('docker', 'buildx', 'version');
}

function isInstalled(machine: Machine, tool: Tool): boolean {
  if (!machine.succeeds(tool, '--help')) return false;
  return tool !== 'helm' || !machine.read('helm', 'version', '--short').startsWith('v3.');
}

function installCommand({ platform, architecture }: Machine, tool: Tool): string {
  if (platform === 'darwin') return `brew install ${tool}`;
  const url = DOWNLOADS[tool].replace('ARCH', architecture);
  const unpack = url.endsWith('.tar.gz') ? ` | tar -xzO linux-${architecture}/${tool}` : '';
  const file = `~/.local/bin/${tool}`;
  return `mkdir -p ~/.local/bin && curl -fsSL ${url}${unpack} >${file} && chmod +x ${file} && export PATH=~/.local/bin:$PATH`;
}

function engineAdvice(machine: Machine, candidates: readonly Engine[]): string {
  const installed = candidates.find((name) => machine.succeeds(name, '--version'));
  if (installed && !machine.succeeds(installed, 'info'))
    return `A running ${installed}. Start it, and check that you may use it:\n    ${installed} info`;
  const isMac = machine.platform === 'darwin';
  const manager = machine.succeeds('dnf', '--version') ? 'dnf' : 'apt-get';
  const install = isMac ? 'brew install' : `sudo ${manager} install`;
  // Docker does not look into Homebrew's folders. Docker's own repository has another package name.
  const rest = isMac
    ? '&& mkdir -p ~/.docker/cli-plugins && ln -sf "$(command -v docker-buildx)" ~/.docker/cli-plugins/'
    : '# with Docker CE: docker-buildx-plugin';
  if (installed) return `Docker's plugin buildx:\n    ${install} docker-buildx ${rest}`;
  const start = isMac ? ' && podman machine init --now' : '';
  return `A container engine (${candidates.join(', ')}), for example:\n    ${install} podman${start}`;
}
