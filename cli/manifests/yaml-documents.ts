import { isDeepStrictEqual } from 'node:util';
import {
  type Document,
  isMap,
  isNode,
  isPair,
  isScalar,
  isSeq,
  type Node,
  type Pair,
  parseAllDocuments,
  type Tags,
  type YAMLMap,
  type YAMLSeq,
} from 'yaml';

/** One document of a file. `text` is its part of the file, with the comments before it. */
export type Manifest = { readonly document: Document.Parsed; readonly text: string; readonly value: unknown };

type Values = Readonly<Record<string, unknown>>;

/** As kubectl reads it: YAML 1.1, so that 0644 is octal and `on` a boolean, but for its times and its numbers by sixties. */
const READING = {
  version: '1.1',
  customTags: (tags: Tags) => tags.filter((tag) => typeof tag === 'string' || !(tag.tag.endsWith(':timestamp') || tag.format === 'TIME')),
} as const;
const ALIASES = { maxAliasCount: 1000 };
/** What stands twice in a new value is written twice. */
const NEW = { aliasDuplicateObjects: false };

/** Throws with the line where it is no YAML. */
export function parseManifests(text: string): readonly Manifest[] {
  const documents = parseAllDocuments(text, READING);
  if (!Array.isArray(documents)) return [];
  return (documents as Document.Parsed[]).map((document, i, { length }) => {
    const [error] = document.errors;
    // Behind its first line comes a drawing of the place.
    if (error) throw new Error(error.message.split('\n')[0]?.replace(/:$/, ''), { cause: error });
    const own = text.slice(documents[i - 1]?.range[2] ?? 0, i === length - 1 ? text.length : document.range[2]);
    return { document, text: own, value: withoutNulls(document.toJS(ALIASES)) };
  });
}

/** The text of that document with another value. One that has the value already stays byte for byte. In another one comments and order stay. */
export function editDocument({ document, text, value }: Manifest, wanted: unknown): string {
  if (isDeepStrictEqual(value, wanted)) return text;
  const start = /^---\s+/.exec(text)?.[0] ?? '';
  if (isJson(text.slice(start.length))) return `${start}${JSON.stringify(wanted, null, 2)}\n`;
  document.contents = changeNode(document, document.contents, wanted) as typeof document.contents;
  const written = document.toString({
    lineWidth: 0,
    indent: /^ +(?=\S)/m.exec(text)?.[0].length ?? 2,
    // False where a list stands as deep as its key. Comments may stand between them.
    indentSeq: !/^( *)[^\s#-].*\n(?: *(?:#.*)?\r?\n)*\1- /m.test(text),
  });
  return text.includes('\r\n') ? written.replaceAll('\n', '\r\n') : written;
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** To Kubernetes a field that is null is not there. */
function withoutNulls(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutNulls);
  if (!isValues(value)) return value;
  return Object.fromEntries(Object.entries(value).flatMap(([key, each]) => (each === null ? [] : [[key, withoutNulls(each)]])));
}

/** Undefined where an alias has lost its anchor: the anchor was in something that was replaced. */
function valueOf(document: Document, node: unknown): unknown {
  try {
    return isNode(node) ? withoutNulls(node.toJS(document, ALIASES)) : node;
  } catch {
    return undefined;
  }
}

/** Leaves alone what has its value already: so comments, quotes and anchors stay. An alias whose anchor has another value by now is written out. */
function changeNode(document: Document, node: unknown, wanted: unknown): unknown {
  const hasValue = () => isDeepStrictEqual(valueOf(document, node), wanted);
  if (hasValue()) return node;
  if (isMap(node) && isValues(wanted)) changeMap(document, node, wanted);
  if (isSeq(node) && Array.isArray(wanted)) changeList(document, node, wanted);
  // A key that comes by a merge key cannot be taken away.
  return hasValue() ? node : replaceNode(document, node, wanted);
}

/** A new key takes the place and the comments of one that goes, as \`emptyDir\` does of a volume's \`configMap\`. */
function changeMap(document: Document, node: YAMLMap, wanted: Values): void {
  const pairs = (node.items as Pair<unknown>[]).filter(({ key }) => isScalar(key) && typeof key.value !== 'symbol');
  const keyOf = ({ key }: Pair) => String(key);
  for (const pair of pairs) if (keyOf(pair) in wanted) pair.value = changeNode(document, pair.value, wanted[keyOf(pair)]);
  const gone = pairs.filter((pair) => !(keyOf(pair) in wanted) && valueOf(document, pair.value) !== null);
  const present = valueOf(document, node) as Values | undefined;
  const added: Pair[] = [];
  for (const [key, value] of Object.entries(wanted)) {
    if (isDeepStrictEqual(present?.[key], value)) continue;
    const pair = gone.shift();
    if (pair) Object.assign(pair, { key: replaceNode(document, pair.key, key), value: replaceNode(document, pair.value, value) });
    else added.push(document.createPair(key, value, NEW));
  }
  for (const { key } of gone) node.delete(key);
  // Comments at the end of a document belong to its last key. So new keys of a pod stand before its containers.
  const containers = node.items.findIndex((pair) => keyOf(pair) === 'containers');
  const [first] = node.items;
  node.items.splice(containers === -1 ? node.items.length : containers, 0, ...added);
  keepComment(node, first);
}

/** Containers, volumes and mounts are known by their names. */
function changeList(document: Document, node: YAMLSeq, wanted: readonly unknown[]): void {
  const left = [...node.items];
  const [first] = left;
  const isInPlace = left.length === wanted.length;
  node.items = wanted.map((value) => {
    const at = isInPlace ? 0 : left.findIndex((item) => isSame(valueOf(document, item), value));
    return at === -1 ? document.createNode(value, NEW) : changeNode(document, left.splice(at, 1)[0], value);
  });
  keepComment(node, first);
}

/** The package gives a comment above the first item to the whole collection. It stays with its item where another one comes first. */
function keepComment(node: YAMLMap | YAMLSeq, first: unknown): void {
  const own = isPair(first) ? first.key : first;
  if (!isNode(own) || node.items[0] === first || !node.commentBefore) return;
  own.commentBefore = node.commentBefore;
  node.commentBefore = null;
}

function isSame(a: unknown, b: unknown): boolean {
  const nameOf = (value: unknown) => (isValues(value) ? value['name'] : undefined);
  return nameOf(a) === undefined ? isDeepStrictEqual(a, b) : nameOf(a) === nameOf(b);
}

/** A new node with the comments of the old one. */
function replaceNode(document: Document, node: unknown, value: unknown): Node {
  const fresh = document.createNode(value, NEW);
  if (!isNode(node)) return fresh;
  const { comment, commentBefore, spaceBefore } = node;
  return Object.assign(fresh, { comment, commentBefore, spaceBefore, ...('flow' in node && { flow: node.flow }) });
}

function isValues(value: unknown): value is Values {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
