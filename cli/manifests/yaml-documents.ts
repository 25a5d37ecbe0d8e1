// Reads YAML files and writes changed values back, so that comments, quotes and the order of fields stay as the user wrote them.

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
import { parseJson } from '../../lib/text/json.ts';

/** One document of a file. `text` is its part of the file, with the comments before it. */
export type Manifest = {
  readonly document: Document.Parsed;
  readonly text: string;
  readonly value: unknown;
};

type PlainObject = Readonly<Record<string, unknown>>;

/** kubectl reads YAML 1.1: 0644 is octal, and `on` is a boolean. kubectl does not parse timestamps or base-60 numbers. */
const PARSE_OPTIONS = {
  version: '1.1',
  customTags: (tags: Tags) =>
    tags.filter(
      (tag) =>
        typeof tag === 'string' || !(tag.tag.endsWith(':timestamp') || tag.format === 'TIME'),
    ),
} as const;
const TO_JS_OPTIONS = { maxAliasCount: 1000 };
/** A repeated value is written out again, without an alias. */
const NEW_NODE_OPTIONS = { aliasDuplicateObjects: false };

/** Splits a file into its documents. Throws with the line number for invalid YAML. */
export function parseManifests(text: string): readonly Manifest[] {
  const documents = parseAllDocuments(text, PARSE_OPTIONS);
  if (!Array.isArray(documents)) return [];
  return (documents as Document.Parsed[]).map((document, i, { length }) => {
    const [error] = document.errors;
    // The other lines of the message quote the file.
    if (error) throw new Error(error.message.split('\n')[0]?.replace(/:$/, ''), { cause: error });
    const documentText = text.slice(
      documents[i - 1]?.range[2] ?? 0,
      i === length - 1 ? text.length : document.range[2],
    );
    return { document, text: documentText, value: withoutNulls(document.toJS(TO_JS_OPTIONS)) };
  });
}

/** The document's text, changed to the wanted value. Comments and the order of fields are kept. An unchanged document stays byte for byte. */
export function editDocument({ document, text, value }: Manifest, wanted: unknown): string {
  if (isDeepStrictEqual(value, wanted)) return text;
  // A document that was written as JSON stays JSON.
  const start = /^---\s+/.exec(text)?.[0] ?? '';
  if (parseJson(text.slice(start.length)) !== undefined)
    return `${start}${JSON.stringify(wanted, null, 2)}\n`;
  document.contents = changeNode(document, document.contents, wanted) as typeof document.contents;
  const written = document.toString({
    lineWidth: 0,
    indent: /^ +(?=\S)/m.exec(text)?.[0].length ?? 2,
    // This is false if a list has the same indent as its key. Comments may be between the two.
    indentSeq: !/^( *)[^\s#-].*\n(?: *(?:#.*)?\r?\n)*\1- /m.test(text),
  });
  return text.includes('\r\n') ? written.replaceAll('\n', '\r\n') : written;
}

/** Kubernetes treats a null field as absent. */
function withoutNulls(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutNulls);
  if (!isPlainObject(value)) return value;
  return Object.fromEntries(
    Object.entries(value).flatMap(([key, each]) =>
      each === null ? [] : [[key, withoutNulls(each)]],
    ),
  );
}

/** Returns undefined if an alias lost its anchor, because the anchor's node was replaced. */
function valueOf(document: Document, node: unknown): unknown {
  try {
    return isNode(node) ? withoutNulls(node.toJS(document, TO_JS_OPTIONS)) : node;
  } catch {
    return undefined;
  }
}

/** A node that has the wanted value is not touched, so its comments, quotes and anchors stay. An alias is written out if its anchor changed. */
function changeNode(document: Document, node: unknown, wanted: unknown): unknown {
  const hasValue = () => isDeepStrictEqual(valueOf(document, node), wanted);
  if (hasValue()) return node;
  if (isMap(node) && isPlainObject(wanted)) changeMap(document, node, wanted);
  if (isSeq(node) && Array.isArray(wanted)) changeList(document, node, wanted);
  // A key from a merge key (<<) cannot be removed. Then the whole node is replaced.
  return hasValue() ? node : replaceNode(document, node, wanted);
}

/** A new key takes the position and comments of a removed key. For example, `emptyDir` replaces a volume's `configMap`. */
function changeMap(document: Document, node: YAMLMap, wanted: PlainObject): void {
  // The key of a merge (<<) is a symbol, and is skipped.
  const pairs = (node.items as Pair<unknown>[]).filter(
    ({ key }) => isScalar(key) && typeof key.value !== 'symbol',
  );
  const keyOf = ({ key }: Pair) => String(key);
  for (const pair of pairs)
    if (keyOf(pair) in wanted) pair.value = changeNode(document, pair.value, wanted[keyOf(pair)]);
  const removedPairs = pairs.filter(
    (pair) => !(keyOf(pair) in wanted) && valueOf(document, pair.value) !== null,
  );
  const currentValues = valueOf(document, node) as PlainObject | undefined;
  const added: Pair[] = [];
  for (const [key, value] of Object.entries(wanted)) {
    if (isDeepStrictEqual(currentValues?.[key], value)) continue;
    const pair = removedPairs.shift();
    if (pair)
      Object.assign(pair, {
        key: replaceNode(document, pair.key, key),
        value: replaceNode(document, pair.value, value),
      });
    else added.push(document.createPair(key, value, NEW_NODE_OPTIONS));
  }
  for (const { key } of removedPairs) node.delete(key);
  // Comments at the end of a document belong to its last key. So a pod's new keys go before `containers`.
  const containers = node.items.findIndex((pair) => keyOf(pair) === 'containers');
  const [first] = node.items;
  node.items.splice(containers === -1 ? node.items.length : containers, 0, ...added);
  keepComment(node, first);
}

/** If the length stays, items are matched by position. Otherwise containers, volumes and mounts are matched by name. */
function changeList(document: Document, node: YAMLSeq, wanted: readonly unknown[]): void {
  // Matched items are removed from this list, so the next item by position is always at index 0.
  const unmatchedItems = [...node.items];
  const [first] = unmatchedItems;
  const matchByPosition = unmatchedItems.length === wanted.length;
  node.items = wanted.map((value) => {
    const at = matchByPosition
      ? 0
      : unmatchedItems.findIndex((item) => isSameItem(valueOf(document, item), value));
    return at === -1
      ? document.createNode(value, NEW_NODE_OPTIONS)
      : changeNode(document, unmatchedItems.splice(at, 1)[0], value);
  });
  keepComment(node, first);
}

/**
 * The yaml package attaches a comment above the first item to the whole collection. If another item becomes first, the comment must stay
 * with its item.
 */
function keepComment(node: YAMLMap | YAMLSeq, first: unknown): void {
  const firstNode = isPair(first) ? first.key : first;
  if (!isNode(firstNode) || node.items[0] === first || !node.commentBefore) return;
  firstNode.commentBefore = node.commentBefore;
  node.commentBefore = null;
}

function isSameItem(a: unknown, b: unknown): boolean {
  const nameOf = (value: unknown) => (isPlainObject(value) ? value['name'] : undefined);
  return nameOf(a) === undefined ? isDeepStrictEqual(a, b) : nameOf(a) === nameOf(b);
}

/** A new node with the comments of the old one. */
function replaceNode(document: Document, node: unknown, value: unknown): Node {
  const newNode = document.createNode(value, NEW_NODE_OPTIONS);
  if (!isNode(node)) return newNode;
  const { comment, commentBefore, spaceBefore } = node;
  return Object.assign(newNode, {
    comment,
    commentBefore,
    spaceBefore,
    ...('flow' in node && { flow: node.flow }),
  });
}

function isPlainObject(value: unknown): value is PlainObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
