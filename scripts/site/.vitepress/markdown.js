// Plugins for markdown-it that make a page work on the site as it does on GitHub.
import { cpSync, statSync } from 'node:fs';
import { join, posix } from 'node:path';
import { ROOT } from './repository.js';

/** @typedef {import('vitepress').MarkdownRenderer} Markdown */

/** @type {Set<string>} */
const linkedFiles = new Set();

/**
 * Redirects links to the README, which is the home page, and links to files that are not pages.
 * @param {Markdown} markdown
 */
export function repositoryLinks(markdown) {
  const render = markdown.renderer.rules.link_open;
  markdown.renderer.rules.link_open = (tokens, index, options, page, renderer) => {
    const link = tokens[index];
    link.attrSet('href', siteAddress(link.attrGet('href'), page.relativePath));
    return render(tokens, index, options, page, renderer);
  };
}

/**
 * @param {string} address
 * @param {string} page
 */
function siteAddress(address, page) {
  const [path] = address.split('#');
  if (path === '' || URL.canParse(address)) {
    return address;
  }
  const file = posix.join(posix.dirname(page), path);
  if (file === 'README.md') {
    return address.replace('README.md', 'index.md');
  }
  if (file.endsWith('.md')) {
    return address;
  }
  if (!statSync(join(ROOT, file), { throwIfNoEntry: false })?.isFile()) {
    throw new Error(`[${page}] links to [${path}], which is not a file. [Hint: link to a file, because the site lists no folders]`);
  }
  linkedFiles.add(file);
  return asText(path);
}

/** @param {string} site the folder of the built site */
export function copyLinkedFiles(site) {
  linkedFiles.forEach((file) => cpSync(join(ROOT, file), join(site, asText(file))));
}

/**
 * With this extension, a browser shows a file instead of downloading it.
 * @param {string} path
 */
function asText(path) {
  return `${path}.txt`;
}

/** @param {Markdown} markdown */
export function diagrams(markdown) {
  const render = markdown.renderer.rules.fence;
  markdown.renderer.rules.fence = (tokens, index, ...rest) => {
    const { info, content } = tokens[index];
    if (info.trim() === 'mermaid') {
      return `<Diagram source="${markdown.utils.escapeHtml(content)}" />`;
    }
    return render(tokens, index, ...rest);
  };
}

/**
 * Keeps Vue from evaluating double braces in inline code.
 * @param {Markdown} markdown
 */
export function verbatimCode(markdown) {
  markdown.renderer.rules.code_inline = (tokens, index) =>
    `<code v-pre>${markdown.utils.escapeHtml(tokens[index].content)}</code>`;
}
