/**
 * Creates an element: `h('li.pod', { title: 'web-1' }, 'text', node)`. Strings are never parsed as markup. Null and false attributes are
 * left out.
 */
export function h(tag, attributes = {}, ...children) {
  const [name, ...classes] = tag.split('.');
  const node = SVG_TAGS.has(name)
    ? document.createElementNS('http://www.w3.org/2000/svg', name)
    : document.createElement(name);
  if (classes.length > 0) node.setAttribute('class', classes.join(' '));
  for (const [key, value] of Object.entries(attributes))
    if (value !== null && value !== undefined && value !== false)
      set(node, key, value === true ? '' : String(value));
  node.append(
    ...children.flat(Infinity).filter((it) => it !== null && it !== undefined && it !== false),
  );
  return node;
}

/** A symbol such as ✓, in the colour of `tone`. A screen reader skips it, because the text beside it says the same. */
export function mark(symbol, tone) {
  return h(tone ? `span.mark.${tone}` : 'span.mark', { 'aria-hidden': 'true' }, symbol);
}

const SVG_TAGS = new Set(['svg', 'polyline', 'line']);

/** Copies `data-share`, from 0 to 1, to the CSS property --share. The page's security policy allows no style attributes. */
function set(node, key, value) {
  node.setAttribute(key, value);
  if (key === 'data-share') node.style.setProperty('--share', value);
}

/** Sets the children of `node`. Unchanged children are kept, so the focus and the scroll position stay. */
export function show(node, ...children) {
  const wanted = h('div', {}, ...children).childNodes;
  showChildren(node, [...wanted]);
}

function showChildren(node, wanted) {
  const keys = new Set(wanted.map(keyOf));
  const gone = [...node.childNodes].filter(
    (child) => keyOf(child) !== null && !keys.has(keyOf(child)),
  );
  for (const child of gone) child.remove();
  const keyed = new Map([...node.childNodes].map((child) => [keyOf(child), child]));
  let at = node.firstChild;
  for (const next of wanted) {
    const key = keyOf(next);
    const fitsHere =
      key === null && at !== null && keyOf(at) === null && at.nodeName === next.nodeName;
    const withSameKey = key === null ? undefined : keyed.get(key);
    const same = fitsHere ? at : withSameKey;
    if (same === undefined) node.insertBefore(next, at);
    else {
      if (same === at) at = at.nextSibling;
      else node.insertBefore(same, at);
      update(same, next);
    }
  }
  while (at !== null) {
    const rest = at;
    at = at.nextSibling;
    rest.remove();
  }
}

function keyOf(node) {
  return node.dataset?.key ?? null;
}

function update(node, next) {
  if (node.nodeType === Node.TEXT_NODE) {
    if (node.data !== next.data) node.data = next.data;
    return;
  }
  for (const { name, value } of next.attributes)
    if (name !== 'style' && node.getAttribute(name) !== value) set(node, name, value);
  for (const name of node.getAttributeNames())
    if (name !== 'style' && name !== 'open' && !next.hasAttribute(name)) node.removeAttribute(name);
  showChildren(node, [...next.childNodes]);
}
