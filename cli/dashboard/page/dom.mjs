/** @typedef {Node | string | false | null | undefined | Child[]} Child */

/** @param {string} id */
export function byId(id) {
  const element = document.getElementById(id);
  if (element === null) throw new Error(`the page has no element #${id}`);
  return element;
}

/**
 * Creates an element: `h('li.pod', { title: 'web-1' }, 'text', node)`. Strings are never parsed as
 * markup. Null and false attributes are left out.
 * @param {string} tag
 * @param {Record<string, string | number | boolean | null | undefined>} attributes
 * @param {...Child} children
 */
export function h(tag, attributes = {}, ...children) {
  const [name = tag, ...classes] = tag.split('.');
  const node = SVG_TAGS.has(name)
    ? document.createElementNS('http://www.w3.org/2000/svg', name)
    : document.createElement(name);
  if (classes.length > 0) node.setAttribute('class', classes.join(' '));
  for (const [key, value] of Object.entries(attributes))
    if (value !== null && value !== undefined && value !== false)
      set(node, key, value === true ? '' : String(value));
  node.append(...flatten(children));
  return node;
}

/**
 * @param {Child} child
 * @returns {(Node | string)[]}
 */
function flatten(child) {
  if (Array.isArray(child)) return child.flatMap(flatten);
  return child === null || child === undefined || child === false ? [] : [child];
}

/**
 * A symbol such as ✓, in the colour of `tone`. A screen reader skips it, because the text beside it
 * says the same.
 * @param {string} symbol
 * @param {string} [tone]
 */
export function mark(symbol, tone) {
  return h(tone ? `span.mark.${tone}` : 'span.mark', { 'aria-hidden': 'true' }, symbol);
}

const SVG_TAGS = new Set(['svg', 'polyline', 'line']);

/**
 * Copies `data-share`, from 0 to 1, to the CSS property --share. The page's security policy allows
 * no style attributes.
 * @param {HTMLElement | SVGElement} node
 * @param {string} key
 * @param {string} value
 */
function set(node, key, value) {
  node.setAttribute(key, value);
  if (key === 'data-share') node.style.setProperty('--share', value);
}

/**
 * Sets the children of `node`. Unchanged children are kept, so the focus and the scroll position
 * stay.
 * @param {Node} node
 * @param {...Child} children
 */
export function show(node, ...children) {
  const wanted = h('div', {}, ...children).childNodes;
  showChildren(node, [...wanted]);
}

/**
 * Makes the children of `node` equal to `wanted`. A child with `data-key` is reused for the wanted
 * node with that key. A child without a key is reused for a node of the same tag in the same place.
 * @param {Node} node
 * @param {Node[]} wanted
 */
function showChildren(node, wanted) {
  const keys = new Set(wanted.map(keyOf));
  const gone = [...node.childNodes].filter(
    (child) => keyOf(child) !== null && !keys.has(keyOf(child)),
  );
  for (const child of gone) child.remove();
  const keyed = new Map([...node.childNodes].map((child) => [keyOf(child), child]));
  // The children before `cursor` are final.
  let cursor = node.firstChild;
  for (const next of wanted) {
    const key = keyOf(next);
    const fitsHere =
      key === null &&
      cursor !== null &&
      keyOf(cursor) === null &&
      cursor.nodeName === next.nodeName;
    const withSameKey = key === null ? undefined : keyed.get(key);
    const reused = fitsHere ? cursor : withSameKey;
    if (!reused) node.insertBefore(next, cursor);
    else {
      if (reused === cursor) cursor = cursor.nextSibling;
      else node.insertBefore(reused, cursor);
      update(reused, next);
    }
  }
  while (cursor !== null) {
    const surplus = cursor;
    cursor = cursor.nextSibling;
    surplus.remove();
  }
}

/** @param {Node} node */
function keyOf(node) {
  return isElement(node) ? (node.dataset.key ?? null) : null;
}

/** @param {Node} node */
function isElement(node) {
  return node instanceof HTMLElement || node instanceof SVGElement;
}

/**
 * Makes `node` equal to `next`. `style` stays, because `set` writes it. `open` stays, because the
 * user has unfolded the element.
 * @param {Node} node
 * @param {Node} next
 */
function update(node, next) {
  if (!isElement(node) || !isElement(next)) {
    if (node.nodeValue !== next.nodeValue) node.nodeValue = next.nodeValue;
    return;
  }
  for (const { name, value } of next.attributes)
    if (name !== 'style' && node.getAttribute(name) !== value) set(node, name, value);
  for (const name of node.getAttributeNames())
    if (name !== 'style' && name !== 'open' && !next.hasAttribute(name)) node.removeAttribute(name);
  showChildren(node, [...next.childNodes]);
}
