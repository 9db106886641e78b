// Derives the sidebar from the manual's index. Each heading there is a section, and each list item is a page.
import { readdirSync } from 'node:fs';
import { basename, join, posix } from 'node:path';
import { read, ROOT } from './repository.js';

/** @typedef {import('vitepress').DefaultTheme.SidebarItem} Item */

const INDEX = '/docs/README.md';
const RUNBOOK_INDEX = '/docs/runbooks/README.md';
const ITEM = /^- \[(.+?)\]\((.+?)\)/gm;

/** @returns {Item[]} */
export function sidebar() {
  const [mainPath, ...others] = read(INDEX).split(/^## /m).slice(1).map(section);
  const sections = [{ ...mainPath, collapsed: false }, ...others];
  requireEveryPage(sections);
  return sections;
}

/** @param {string} text a heading and its list */
function section(text) {
  const items = [...text.matchAll(ITEM)].map(([, title, path]) => page(title, posix.join('/docs', path)));
  return { text: text.split('\n')[0].trim(), collapsed: true, items };
}

/**
 * @param {string} title
 * @param {string} link
 * @returns {Item}
 */
function page(title, link) {
  const item = { text: title.replaceAll('`', ''), link };
  if (link !== RUNBOOK_INDEX) {
    return item;
  }
  const runbooks = pagesIn('/docs/runbooks').filter((path) => path !== RUNBOOK_INDEX);
  return { ...item, collapsed: true, items: runbooks.map((path) => page(basename(path, '.md'), path)) };
}

/** @param {Item[]} sections */
function requireEveryPage(sections) {
  const listed = [INDEX, ...links(sections)];
  const missing = pagesIn('/docs').filter((path) => !listed.includes(path));
  if (missing.length > 0) {
    throw new Error(`The navigation lacks [${missing.join(', ')}]. [Hint: list each page in docs/README.md]`);
  }
}

/** @param {Item[]} items */
function links(items) {
  return items.flatMap((item) => [item.link, ...links(item.items ?? [])]);
}

/** @param {string} folder */
function pagesIn(folder) {
  return readdirSync(join(ROOT, folder), { recursive: true })
    .filter((name) => name.endsWith('.md'))
    .map((name) => `${folder}/${name}`)
    .sort();
}
