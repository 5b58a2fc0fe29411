/** docs/reference/conditions.md, from the condition types. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import Slugger from 'github-slugger';
import { GENERATED, code, inline, page, table } from './markdown.mjs';

const root = join(import.meta.dirname, '../../..');

const INTRODUCTION = `Everything that \`coffer operator check\` can report. Its output names the affected object and, where there is one, the
command that ends the condition. [Monitoring](../operations/monitoring.md#alerts-for-conditions) explains which alert fires. ${GENERATED}`;

const UNKNOWN = `A condition is unknown if it could not be evaluated, so it may or may not hold. \`coffer operator check\` says which one,
and why. It raises \`CofferConditionWarning\` with \`code="unknown"\`.`;

/** @throws if the page or its heading does not exist */
function runbookLink(type) {
  const [path, anchor] = type.runbook.split('#');
  const file = join(root, 'docs', path);
  const text = existsSync(file) ? readFileSync(file, 'utf8').replace(/^```[^]*?^```/gm, '') : '';
  const slugger = new Slugger();
  const heading = text.match(/(?<=^#+ ).+/gm)?.find((title) => slugger.slug(title) === anchor);
  if (!heading) throw new Error(`${type.code}: the runbook docs/${type.runbook} is no heading of the manual`);
  return `[${heading}](../${type.runbook})`;
}

const summary = (types) =>
  table(
    ['Code', 'Severity', 'Scope', 'Runbook'],
    types.map((type) => [`[${code(type.code)}](#${type.code})`, type.severity, type.scope, runbookLink(type)]),
  );

/** Each code has a heading, because a row of a table cannot have an anchor. */
function section(type) {
  const facts = {
    Effect: inline(type.effect),
    Remedy: inline(type.remedy),
    Runbook: runbookLink(type),
  };
  const lines = Object.entries(facts).map(([name, text]) => `- **${name}:** ${text}`);
  return [`### ${code(type.code)}`, lines.join('\n')];
}

export function conditionsPage(types) {
  const sorted = types.toSorted((a, b) => (a.code < b.code ? -1 : 1));
  const conditions = sorted.filter(({ severity }) => severity !== 'advice');
  const checks = sorted.filter(({ severity }) => severity === 'advice');
  return page(
    '# Conditions and production checks',
    INTRODUCTION,
    ['## Conditions', summary(conditions), conditions.map(section)],
    ['### Unknown', UNKNOWN],
    ['## Production checks', 'They run only on request, and raise no alert.', summary(checks)],
    checks.map(section),
  );
}
