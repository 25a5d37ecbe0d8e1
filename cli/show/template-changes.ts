/** Compares two pod templates as YAML. */

import { printYaml } from '../manifests/yaml-documents.ts';
import { type DiffLine, diffTexts } from './changes.ts';

/** Kubernetes and Argo Rollouts add these to each version of a template. */
const ADDED_BY_CONTROLLERS: readonly string[] = [
  '$patch',
  'creationTimestamp',
  'pod-template-hash',
  'rollouts-pod-template-hash',
];

/** A chart may write a password into a variable, an argument or a URL, and not into a Secret. */
const SECRET_NAME = /passw|passphrase|pwd|secret|token|credential|auth|(^|[-_.])pass$|key$|dsn$/i;
const PASSWORD_IN_URL = /(?<=:\/\/[^\s:/@]{0,100}:)[^\s/@]+(?=@)/g;
const ASSIGNMENT = /(?<![\w.-])([\w.-]{1,100})=("[^"]*"|'[^']*'|[^\s&;]+)/g;

/** `name` is the heading, such as `Deployment web`. Empty if the templates are equal. */
export function listTemplateChanges(name: string, from: unknown, to: unknown): DiffLine[] {
  // Equal values get the same number, so the diff shows that a hidden value has changed.
  const numbers = new Map<string, number>();
  const hide = (value: string) => {
    if (!numbers.has(value)) numbers.set(value, numbers.size + 1);
    return `(hidden value ${numbers.get(value)})`;
  };
  const [before = '', after = ''] = [from, to].map((it) => printYaml(withoutSecrets(it, hide)));
  if (before === after) return [];
  return [{ kind: 'bold', text: `${name}: the pod template changed` }, ...diffTexts(before, after)];
}

function withoutSecrets(value: unknown, hide: (value: string) => string): unknown {
  if (typeof value === 'string')
    return value
      .replace(PASSWORD_IN_URL, hide)
      .replace(ASSIGNMENT, (whole, name: string, text: string) =>
        SECRET_NAME.test(name) ? `${name}=${hide(text)}` : whole,
      );
  if (Array.isArray(value))
    return value.map((it: unknown, i) =>
      typeof it === 'string' && isSecretFlag(value[i - 1]) && !it.startsWith('-')
        ? hide(it)
        : withoutSecrets(it, hide),
    );
  if (value === null || typeof value !== 'object') return value;
  const isSecretVariable = 'name' in value && SECRET_NAME.test(String(value.name));
  const entries = Object.entries(value).filter(([key]) => !ADDED_BY_CONTROLLERS.includes(key));
  return Object.fromEntries(
    entries
      .toSorted(([a], [b]) => Number(b === 'name') - Number(a === 'name') || (a < b ? -1 : 1))
      .map(([key, it]) => {
        // `checksum/secret` is a plain hash, from which a short password can be guessed.
        const isSecret =
          key === 'value' ? isSecretVariable : /[/.]/.test(key) && SECRET_NAME.test(key);
        return [key, isSecret && typeof it === 'string' ? hide(it) : withoutSecrets(it, hide)];
      }),
  );
}

/** `--password`, whose value is the next argument. */
function isSecretFlag(argument: unknown): boolean {
  return typeof argument === 'string' && /^-[\w.-]+$/.test(argument) && SECRET_NAME.test(argument);
}
