/** Examples for the API reference, from the conversations that the tests replay. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { filesBelow, layOut } from '../../../e2e/conformance/placeholders.mjs';
import { parse } from '../../../e2e/conformance/replay.mjs';
import { routeFinder } from '../../../e2e/conformance/routes.mjs';

const CONVERSATIONS = join(import.meta.dirname, '../../../e2e/conformance/conversations');
const LENGTH_MAX = 2500;

/** Keys, certificates and tokens of the tests are of no use to a reader. */
const shortened = (text) =>
  text
    .replace(/@\{(\w+)\}/g, '<$1>')
    .replace(/"-----BEGIN ([A-Z\d ]+)-----[^"]*"/g, '"<pem $1>"')
    .replace(/[\w+/=.-]{100,}|<ignored>/g, '…');

function exampleOf(step, { method, path }, { optional }) {
  const certificates = [...step.x509, ...step.sshcert].map((each) => each.split('.').at(-1));
  const revive = (key, value) =>
    optional.includes(key) ? undefined : certificates.includes(key) ? '<certificate>' : value;
  const response = step.expected && layOut(JSON.parse(step.expected, revive));
  const query = /^(LIST|SCAN)$/.test(method) ? '' : (/\?.*/.exec(step.path)?.[0] ?? '');
  const headers = Object.entries({
    ...(method === 'PATCH' && { 'Content-Type': 'application/merge-patch+json' }),
    ...step.headers,
  }).map((header) => header.join(': '));
  const lines = [`${method} /v1/${path}${query}`, ...headers, step.body, '', step.status, response];
  return shortened(lines.filter((line) => line !== undefined).join('\n'));
}

/** @returns {Map<string, string>} by method and path template: the first plain use, if possible in the mount's own folder */
export function recordedExamples(document) {
  const routesOf = routeFinder(document);
  const candidates = filesBelow(CONVERSATIONS, '.txt').flatMap((file) => {
    const conversation = parse(readFileSync(file, 'utf8'));
    const topic = file.split('/').at(-2).replace('kv2', 'secret').replace('kv1', 'kv').replace('sys-', '');
    return [...routesOf(conversation)]
      .filter(([{ body, expected }]) => (expected ? expected.startsWith('{') : body))
      .map(([step, route]) => {
        const text = exampleOf(step, route, conversation);
        const isUnusual = Object.keys(step.headers).length > 0 || /"warnings": ?\[|"data": ?"…"/.test(text);
        const rank = 2 * Number(isUnusual) + Number(!route.template.includes(`/${topic}`));
        return { key: `${route.method} ${route.template}`, text, rank };
      });
  });
  const ranked = candidates.filter(({ text }) => text.length <= LENGTH_MAX).sort((a, b) => a.rank - b.rank);
  return new Map(ranked.reverse().map(({ key, text }) => [key, text]));
}
