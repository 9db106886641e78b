// Builds the documentation site from the repository's Markdown files, into target/site.
// A page keeps its path, and a heading gets the anchor that GitHub gives it, so the links in errors and alerts fit both.
import { join } from 'node:path';
import { slug } from 'github-slugger';
import { defineConfig } from 'vitepress';
import { copyLinkedFiles, diagrams, repositoryLinks, verbatimCode } from './markdown.js';
import { sidebar } from './navigation.js';
import { ROOT, VERSION } from './repository.js';

export default defineConfig({
  title: 'Outbox Connect',
  description: 'A transactional outbox for Kafka',
  base: process.env.SITE_BASE ?? '/',
  srcDir: ROOT,
  srcExclude: ['**/target/**', '**/src/**', 'scripts/**'],
  rewrites: { 'README.md': 'index.md' },
  outDir: join(ROOT, 'target/site'),
  cacheDir: join(ROOT, 'target/site-cache'),
  metaChunk: true,
  head: [['link', { rel: 'icon', href: 'data:,' }]],
  markdown: {
    anchor: { slugify: slug },
    attrs: { disable: true }, // On GitHub, braces are text.
    linkify: false,
    config: (markdown) => markdown.use(repositoryLinks).use(diagrams).use(verbatimCode),
  },
  buildEnd: ({ outDir }) => copyLinkedFiles(outDir),
  vite: {
    // The pages are outside this folder, so they cannot find its node_modules by themselves.
    resolve: { alias: { vue: join(ROOT, 'scripts/site/node_modules/vue') } },
    build: { chunkSizeWarningLimit: 2000 }, // The search index is one chunk, which loads on demand.
  },
  themeConfig: {
    nav: [
      { text: 'Getting started', link: '/docs/getting-started' },
      { text: 'All pages', link: '/docs/README' },
      { text: 'Runbooks', link: '/docs/runbooks/README' },
      { text: VERSION, link: '/CHANGELOG' },
    ],
    sidebar: sidebar(),
    outline: [2, 3],
    search: {
      provider: 'local',
      options: {
        detailedView: true,
        disableQueryPersistence: true,
        miniSearch: { searchOptions: { combineWith: 'AND' } },
      },
    },
  },
});
