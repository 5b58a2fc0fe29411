import type { ImportJob, ImportResult } from '../../import/import-job.ts';
import { count } from '../../words/time.ts';

const MEGABYTE = 1_000_000;

const sumOf = (results: readonly ImportResult[], what: 'made' | 'updated' | 'deleted' | 'there' | 'refused'): number =>
  results.reduce((sum, each) => sum + (each[what] ?? 0), 0);

const VERIFIED = {
  passed: 'Verification passed: no differences in what was checked.',
  different: 'Verification failed: there are differences.',
  incomplete: 'Verification is incomplete: no differences were found, but not everything could be checked.',
} as const;

function doneSentence(results: readonly ImportResult[]): string {
  const others = (
    [
      ['updated', 'updated'],
      ['deleted', 'deleted'],
      ['there', 'already present'],
    ] as const
  )
    .filter(([what]) => sumOf(results, what) > 0)
    .map(([what, words]) => `, ${String(sumOf(results, what))} ${words}`);
  const refused = sumOf(results, 'refused');
  return [
    `Done: ${count(sumOf(results, 'made'), 'item')} imported${others.join('')}.`,
    refused > 0 ? `${count(refused, 'item')} rejected: fix the cause and run the import again.` : '',
  ].join(' ');
}

/** The answer to "how far is it?", in a sentence or two. */
export function sentenceOn({
  state,
  source,
  received_bytes: bytes,
  parts,
  current,
  results,
  error,
  dry_run: isDryRun,
  verification,
  verifies: isVerification,
}: ImportJob): string {
  switch (state) {
    case 'none':
      return 'Import secrets, policies, auth methods, keys and tokens from Vault or OpenBao. You review a plan first.';
    case 'reading':
      return source === 'snapshot'
        ? `Reading the snapshot: ${count(Math.floor(bytes / MEGABYTE), 'megabyte')} so far. Nothing is changed.`
        : `Reading ${source}. Nothing is changed.`;
    case 'locked':
      return 'The snapshot is uploaded. Enter the unseal keys of the source server to open it.';
    case 'surveying':
      if (current) return `Reading ${current.name}: ${count(current.count, 'item')} so far. Nothing is changed.`;
      return `Planning the import: ${count(parts.length, 'component')} so far. Nothing is changed.`;
    case 'ready':
      if (isDryRun) return `The dry run rejected ${count(sumOf(results, 'refused'), 'item')}. Nothing is changed yet.`;
      return 'Review what will and will not be imported. Nothing is changed yet.';
    case 'running':
      if (isDryRun) return 'Dry run: importing into a temporary server. Nothing is changed.';
      return current
        ? `Importing ${current.name}: ${count(current.count, 'item')} so far. You may close this page.`
        : 'Importing. You may close this page.';
    case 'done':
      return doneSentence(results);
    case 'verifying':
      return `Verifying${current ? ` ${current.name}: ${count(current.count, 'object')} so far` : ''}. Nothing is changed.`;
    case 'verified':
      return VERIFIED[verification?.result ?? 'incomplete'];
    case 'failed':
      return `The ${isVerification ? 'verification' : 'import'} failed: ${error}. ${results.length > 0 && !isDryRun ? 'Imported data is kept.' : 'Nothing was changed.'}`;
  }
}
