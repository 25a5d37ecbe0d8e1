import morphdom from './morphdom.mjs';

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
      node.setAttribute(key, value === true ? '' : String(value));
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
 * Sets the children of `node`. Unchanged children are kept, so the focus and the scroll position
 * stay. An element with `data-key` is reused for the element with that key, which must be unique
 * within `node`.
 * @param {Element} node
 * @param {...Child} children
 */
export function show(node, ...children) {
  const focused = document.activeElement;
  morphdom(node, h('div', {}, ...children), {
    childrenOnly: true,
    getNodeKey: (it) => (it instanceof Element ? it.getAttribute('data-key') : null),
    onBeforeElUpdated: (shown, wanted) => {
      // The user has unfolded the element.
      if (shown instanceof HTMLDetailsElement) wanted.toggleAttribute('open', shown.open);
      return !shown.isEqualNode(wanted);
    },
  });
  // The page's security policy allows no style attributes, so a bar gets its width here.
  for (const bar of node.querySelectorAll('i'))
    if (bar.dataset.share) bar.style.setProperty('--share', bar.dataset.share);
  // An element loses the focus when it moves, as a policy does when its state changes.
  if (focused instanceof HTMLElement && focused !== document.activeElement)
    focused.focus({ preventScroll: true });
}
