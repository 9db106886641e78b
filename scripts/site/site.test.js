// Opens the built site in Chromium, which must be on the PATH. SITE_BASE must be the same as for the build.
import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { after, afterEach, before, test } from 'node:test';
import { chromium } from 'playwright-core';
import { preview } from 'vite';
import { ROOT } from './.vitepress/repository.js';

const SITE = join(ROOT, 'target/site');
const WIDE = { width: 1440, height: 900 };
const NARROW = { width: 375, height: 740 };

const problems = [];
let server, browser, page, home;

before(async () => {
  server = await preview({
    base: process.env.SITE_BASE,
    appType: 'mpa', // A missing file is an error, and not the home page.
    build: { outDir: SITE },
    preview: { host: '127.0.0.1', port: 0 },
  });
  home = server.resolvedUrls.local[0];
  browser = await chromium.launch({ executablePath: execSync('command -v chromium').toString().trim() });
  page = await browser.newPage();
  page.setDefaultTimeout(120_000);
  await page.route(
    (url) => !url.href.startsWith(home),
    (route) => {
      problems.push(`${page.url()} requested ${route.request().url()}`);
      return route.abort();
    },
  );
  page.on('pageerror', (error) => problems.push(`${page.url()} threw ${error}`));
  page.on('response', (response) => {
    if (response.status() >= 400) {
      problems.push(`${page.url()} lacks ${response.url()}`);
    }
  });
});

afterEach(() => assert.deepEqual(problems.splice(0), []));

after(async () => {
  await browser?.close();
  await server?.close();
});

test('every page draws its diagrams, fits a narrow screen, and links to what exists', async () => {
  const files = readdirSync(SITE, { recursive: true });
  const targets = new Set(files.map(addressOf));
  const links = new Map();
  let diagrams = 0;
  await page.setViewportSize(NARROW);

  for (const file of files.filter((name) => name.endsWith('.html') && name !== '404.html')) {
    await open(addressOf(file));
    const found = await page.evaluate(() => ({
      anchors: [...document.querySelectorAll('[id]')].map((element) => element.id),
      links: [...document.links].map((link) => link.href),
      diagrams: document.querySelectorAll('.diagram > svg').length,
      width: document.documentElement.scrollWidth,
    }));
    found.anchors.forEach((anchor) => targets.add(`${addressOf(file)}#${anchor}`));
    found.links.forEach((link) => links.set(decodeURI(link), file));
    diagrams += found.diagrams;
    if (found.width > NARROW.width) {
      problems.push(`${file} is ${found.width} pixels wide`);
    }
  }

  const internal = [...links].filter(([link]) => new URL(link).origin === new URL(home).origin);
  assert.deepEqual(internal.filter(([link]) => !targets.has(link)), []);
  assert.ok(internal.length > 0 && diagrams > 0);
});

test('the sidebar shows whole titles on a wide screen', async () => {
  await page.setViewportSize(WIDE);
  await open(addressOf('docs/concepts.html'));

  const sidebar = await page.locator('.VPSidebar').boundingBox();
  const titles = await page.locator('#VPSidebarNav .group').first().boundingBox();
  assert.ok(titles.x + titles.width <= sidebar.x + sidebar.width);
});

for (const [words, expected] of [
  ['slot lost', 'docs/operations/slot-recovery.html'],
  ['traceparent', 'docs/guides/writing-events.html'],
  ['pg_dump', 'docs/guides/database-review.html'],
]) {
  test(`the first three results for "${words}" include ${expected}`, async (context) => {
    await page.setViewportSize(WIDE);
    await open(home);
    await page.getByRole('button', { name: 'Search' }).click();
    await page.locator('#localsearch-input').fill(words);
    const results = page.locator('a.result');
    await results.first().waitFor();

    const first = await results.evaluateAll((links) => links.slice(0, 3).map((link) => link.href));
    context.diagnostic(first.join(' ').replaceAll(home, ''));
    assert.ok(first.some((link) => link.startsWith(home + expected)));
  });
}

function addressOf(file) {
  return home + file.replace(/^index\.html$/, '');
}

async function open(address) {
  await page.goto(address);
  await page.waitForFunction(() => document.querySelector('#app').__vue_app__ && !document.querySelector('.diagram:empty'));
}
