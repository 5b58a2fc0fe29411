import type { VerificationReport, VerificationResult } from '@coffer/import';
import { visibleLine } from '@coffer/kernel';
import type { ConfigFinding } from '@coffer/server/convert-config';
import type { ChangeReport } from '@coffer/server/upgrade-check';
import { titledTable } from '../../output/table.ts';
import { changedObjectsText } from './changed-objects.ts';

export interface ConfigCheck {
  readonly findings: readonly ConfigFinding[];
  readonly hcl: string;
  /** `hcl` lacks secrets that the server needs. */
  readonly redacted: boolean;
}

/** The report of a comparison or of an audit log. */
export interface Check extends VerificationReport {
  readonly title: string;
}

const RESULTS = {
  passed: 'Passed: no differences in what was checked.',
  different: 'Failed: there are differences.',
  incomplete: 'Incomplete: no differences were found, but not everything could be checked.',
} as const;

const checkText = ({ title, tables }: Check): readonly string[] => [
  `==> ${visibleLine(title)}`,
  ...tables.map(({ title: name, columns, rows, omitted }) => {
    const table = titledTable(
      columns,
      rows.map((row) => row.map(String)),
    );
    return `${name}:\n\n${table}${omitted > 0 ? `\nand ${String(omitted)} more` : ''}`;
  }),
];

function changesText({ changed_objects: objects, unknown }: ChangeReport): readonly string[] {
  const parts = ['==> Objects that Coffer treats differently'];
  if (objects.length > 0) parts.push(changedObjectsText(objects));
  if (unknown.length > 0) {
    const rows = unknown.map(({ path, error }) => [visibleLine(path), error]);
    parts.push(`Not checked:\n\n${titledTable(['Object', 'Reason'], rows)}`);
  }
  if (objects.length === 0 && unknown.length === 0) parts.push('None was found.');
  return parts;
}

/** The findings are comments, so that the text is a configuration file. */
function configText({ findings, hcl, redacted }: ConfigCheck): string {
  const comments = [
    "Coffer's configuration, converted from Vault's.",
    ...findings.map(({ kind, at, setting, message }) => `${kind}: ${at}: ${setting} ${message}`),
    ...(redacted ? ['Secrets are redacted. -config-out=FILE writes the configuration with them.'] : []),
  ];
  return `${comments.map((comment) => `# ${visibleLine(comment)}\n`).join('')}\n${hcl.trimEnd()}`;
}

/** The output of `operator import verify` for people. */
export function verificationText(
  result: VerificationResult,
  checks: readonly Check[],
  changes: ChangeReport | null,
  config: ConfigCheck | null,
): string {
  const last = `${checks.length === 0 ? '# ' : ''}${RESULTS[result]}`;
  const parts = checks.flatMap(checkText);
  if (changes) parts.push(...changesText(changes));
  if (config) parts.push(configText(config));
  return `${[...parts, last].join('\n\n')}\n`;
}
