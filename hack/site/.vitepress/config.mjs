/**
 * The site of `make docs`. It shows the repository's Markdown as it is, so the same links work on
 * GitHub. SITE_BASE is the site's path, such as /fleet-reload/. SOURCE_URL is where links to code
 * lead, such as https://example.com/repo/blob/main.
 */

import { existsSync, globSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';

const ROOT = join(import.meta.dirname, '../../..');
const SECTIONS = ['Tutorials', 'Guides', 'Concepts', 'Operations', 'Reference', 'Design'];
const EXCLUDED = ['dist/**', 'test/**', '**/node_modules/**'];
const PAGES = globSync('**/*.md', { cwd: ROOT, exclude: EXCLUDED });

export default {
  title: 'Fleet Reload',
  description: 'A ConfigMap edit reaches pods in canary waves, and a bad one stops at the canary.',
  base: process.env.SITE_BASE ?? '/',
  srcDir: ROOT,
  srcExclude: EXCLUDED,
  outDir: join(ROOT, 'dist/site'),
  cacheDir: join(ROOT, 'dist/site-cache'),
  rewrites: toSitePath,
  markdown: { anchor: { slugify }, attrs: { disable: true }, config: readAsGitHub },
  themeConfig: {
    search: { provider: 'local' },
    nav: [
      { text: 'Docs', link: '/docs/' },
      { text: 'Examples', link: '/examples/' },
      { text: 'On call', link: '/docs/operations/troubleshooting' },
    ],
    sidebar: SECTIONS.map((text) => ({
      text,
      collapsed: true,
      items: listPages(`docs/${text.toLowerCase()}`),
    })),
  },
};

/** The pages of a folder, in the order of docs/README.md. */
function listPages(folder) {
  const contents = readFileSync(join(ROOT, 'docs/README.md'), 'utf8');
  const position = (page) => contents.lastIndexOf(`(${relative('docs', page)})`);
  return globSync([`${folder}/*.md`, `${folder}/*/README.md`], { cwd: ROOT })
    .toSorted((a, b) => position(a) - position(b))
    .map((page) => ({
      text: /^# (.*)/m.exec(readFileSync(join(ROOT, page), 'utf8'))[1].replaceAll('`', ''),
      link: `/${toSitePath(page).replace(/(index)?\.md$/, '')}`,
    }));
}

function toSitePath(page) {
  return page.replace(/README\.md$/, 'index.md');
}

/** GitHub's anchor for a heading. */
function slugify(title) {
  return title
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}\- _]/gu, '')
    .replaceAll(' ', '-');
}

function readAsGitHub(md) {
  // Vue would evaluate {{canary}}.
  for (const rule of ['text', 'code_inline']) {
    const render = md.renderer.rules[rule];
    md.renderer.rules[rule] = (...args) => render(...args).replaceAll('{{', '{<wbr>{');
  }
  md.core.ruler.push('site-links', ({ tokens, env }) => {
    for (const { children } of tokens)
      for (const [i, token] of (children ?? []).entries())
        if (token.type === 'link_open') resolveLink(children.slice(i), env.path);
  });
}

/**
 * A link leads to a page of the site, or to SOURCE_URL. Without that URL, a link to code becomes
 * text. Throws if the file is missing.
 */
function resolveLink([open, ...rest], page) {
  const [path, anchor] = open.attrGet('href').split('#');
  if (path === '' || /^[a-z]+:/.test(path)) return;
  const file = relative(ROOT, join(dirname(page), path));
  if (!existsSync(join(ROOT, file))) throw new Error(`${page}: ${path} is not there`);
  const hash = anchor === undefined ? '' : `#${anchor}`;
  const target = [file, join(file, 'README.md')].find((it) => PAGES.includes(it));
  if (target !== undefined) open.attrSet('href', `/${toSitePath(target)}${hash}`);
  else if (process.env.SOURCE_URL) open.attrSet('href', `${process.env.SOURCE_URL}/${file}${hash}`);
  else
    for (const token of [open, rest.find(({ type }) => type === 'link_close')])
      Object.assign(token, { type: 'text', content: '' });
}
