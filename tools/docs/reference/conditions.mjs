/** docs/reference/conditions.md, from the condition types and the alert rules. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import Slugger from 'github-slugger';
import { parse } from 'yaml';
import { GENERATED, code, inline, page, table } from './markdown.mjs';

const root = join(import.meta.dirname, '../../..');
const SEVERITY_ALERTS = { critical: 'CofferConditionCritical', warning: 'CofferConditionWarning' };

const INTRODUCTION = `Everything that \`coffer operator check\` can report. Its output names the affected object and, where there is one, the
command that ends the condition. [Monitoring](../operations/monitoring.md#alerts-for-conditions) explains which alert fires. ${GENERATED}`;

const UNKNOWN = `A condition is unknown if it could not be evaluated, so it may or may not hold. \`coffer operator check\` says which one,
and why. Alert: \`${SEVERITY_ALERTS.warning}\` with \`code="unknown"\`.`;

export const alertRules = () => parse(readFileSync(join(root, 'helm/monitoring/alerts.yaml'), 'utf8')).groups[0].rules;

/** @returns {Map<string, string[]>} the specific alerts by code @throws for an unknown code or alert */
function specificAlerts(conditions, rules) {
  const { expr } = rules.find(({ record }) => record === 'coffer:condition_alerts');
  const entries = expr.split(/\s+or\s+/).map((term) => {
    const [, names, name] = /ALERTS\{alertname=~"(.+)"\}\)?,\s+"code", "(.+)", "", ""\)$/.exec(term) ?? [];
    if (!conditions.some((type) => type.code === name)) throw new Error(`alerts.yaml: unknown code in ${term}`);
    const unknown = names.split('|').find((alert) => !rules.some((rule) => rule.alert === alert));
    if (unknown !== undefined) throw new Error(`alerts.yaml: unknown alert ${unknown}`);
    return [name, names.split('|')];
  });
  return new Map(entries);
}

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
function section(type, alerts) {
  const facts = {
    Effect: inline(type.effect),
    Remedy: inline(type.remedy),
    Alert: alerts,
    Runbook: runbookLink(type),
  };
  const lines = Object.entries(facts).flatMap(([name, text]) => (text ? `- **${name}:** ${text}` : []));
  return [`### ${code(type.code)}`, lines.join('\n')];
}

export function conditionsPage(types, rules = alertRules()) {
  const sorted = types.toSorted((a, b) => (a.code < b.code ? -1 : 1));
  const conditions = sorted.filter(({ severity }) => severity !== 'advice');
  const checks = sorted.filter(({ severity }) => severity === 'advice');
  const specific = specificAlerts(conditions, rules);
  // A type without a detector has no series for the alert of its severity.
  const alertsOf = (type) =>
    [specific.get(type.code)?.map(code).join(', '), type.detect && code(SEVERITY_ALERTS[type.severity])]
      .filter(Boolean)
      .join('; otherwise ');
  return page(
    '# Conditions and production checks',
    INTRODUCTION,
    ['## Conditions', summary(conditions), conditions.map((type) => section(type, alertsOf(type)))],
    ['### Unknown', UNKNOWN],
    ['## Production checks', 'They run only on request, and raise no alert.', summary(checks)],
    checks.map((type) => section(type)),
  );
}
