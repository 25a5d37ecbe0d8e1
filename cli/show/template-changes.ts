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
const SECRET_WORD =
  /passw|passphrase|pwd|secret|token(?!s)|credential|auth|api[-_]?key|(?:(?<![a-z])pass|key|dsn)(?![\w.-])/i;
const NAME = String.raw`(?=[\w.-]{0,100}?(?:${SECRET_WORD.source}))[\w.-]{1,100}`;
/** `name=`, `name: `, `"name":` or `--name `. `auth:1.2` is an image, and `auth:80` an address. */
const BEFORE_VALUE = String.raw`${NAME}(?:=|["']?: +|["']:)|(?=-)${NAME} +(?!-)`;
/** Only a secret name matches, so that the search goes on inside `--url=db?password=x`. */
const NAMED_VALUE = new RegExp(
  String.raw`(?<![\w.-])(${BEFORE_VALUE})("(?:[^"\\]|\\.)*"|'[^']*'|(?:(?:Bearer|Basic) )?\S+)`,
  'gi',
);
/** A password may contain `/` and `@`. A long user name without a password is a token. */
const LOGIN_IN_URL =
  /(?<=:\/\/[^\s:/@]{0,100}:)(?!\d+\/)[^\s"]{1,500}(?=@)|(?<=:\/\/)[^\s:/@]{16,500}(?=@)/g;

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

/** `field` is the key under which `value` stands. */
function withoutSecrets(value: unknown, hide: (value: string) => string, field = ''): unknown {
  if (typeof value === 'string')
    return value
      .replace(NAMED_VALUE, (_, name: string, text: string) => name + hide(text))
      .replace(LOGIN_IN_URL, hide);
  if (Array.isArray(value))
    return value.map((it: unknown, i) =>
      typeof it === 'string' && isSecretFlag(value[i - 1]) && !it.startsWith('-')
        ? hide(it)
        : withoutSecrets(it, hide),
    );
  if (value === null || typeof value !== 'object') return value;
  const isSecretVariable = 'name' in value && SECRET_WORD.test(String(value.name));
  const entries = Object.entries(value).filter(([key]) => !ADDED_BY_CONTROLLERS.includes(key));
  return Object.fromEntries(
    entries
      .toSorted(([a], [b]) => Number(b === 'name') - Number(a === 'name') || (a < b ? -1 : 1))
      .map(([key, it]) => {
        // `checksum/secret` is a plain hash, from which a short password can be guessed.
        const isSecret =
          field === 'annotations' ? SECRET_WORD.test(key) : key === 'value' && isSecretVariable;
        return [key, isSecret && typeof it === 'string' ? hide(it) : withoutSecrets(it, hide, key)];
      }),
  );
}

/** `--password`, whose value is the next argument. */
function isSecretFlag(argument: unknown): boolean {
  return typeof argument === 'string' && /^-[\w.-]+$/.test(argument) && SECRET_WORD.test(argument);
}
