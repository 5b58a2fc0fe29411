import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { NodeOperations } from '@coffer/core-system';
import { systemClock, systemRandom } from '@coffer/kernel';
import type { NodeSnapshots } from './snapshots/cluster-snapshots.ts';
import { systemPaths } from './system-paths.ts';
import type { SystemParts } from './system-paths.ts';

const root = join(import.meta.dirname, '../../..');

interface Row {
  readonly prefix: string;
  readonly declaredIn: string;
  readonly files: readonly string[];
}

/** One for each path that a row of the page names. */
const rows: readonly Row[] = readFileSync(join(root, 'docs/internals/system-paths.md'), 'utf8')
  .split('\n')
  .filter((line) => line.startsWith('| `'))
  .flatMap((line) => {
    const [paths = [], [declaredIn = ''] = [], answeredBy = []] = line
      .split('|')
      .slice(1)
      .map((cell) => [...cell.matchAll(/`([^`]+)`/g)].map(([, name = '']) => name));
    return paths.map((prefix) => ({ prefix, declaredIn, files: [declaredIn, ...answeredBy] }));
  });

/** Patterns are all that is looked at: no handler runs, so the node behind them may be empty. */
const patterns = systemPaths(
  { version: '1.0.0' } as NodeOperations,
  () => {
    throw new Error('declaring a path asked for a service');
  },
  {
    formats: {} as SystemParts['formats'],
    systemTtl: { defaultSeconds: 1, maxSeconds: 1 },
    raft: {} as NonNullable<SystemParts['raft']>,
    logLevels: {} as SystemParts['logLevels'],
    introspection: {} as SystemParts['introspection'],
    conditions: {} as SystemParts['conditions'],
    clockHold: {} as SystemParts['clockHold'],
    plugins: {
      engine: () => undefined,
      info: () => undefined,
      auditDevice: () => undefined,
      syncDestination: () => undefined,
      list: () => [],
    },
    random: systemRandom,
    clock: systemClock,
    logStreams: { open: () => new Blob([]).stream() },
    rawStorageEndpoint: true,
    snapshots: {} as NodeSnapshots,
    importJobs: {} as NonNullable<SystemParts['importJobs']>,
  },
).map(({ pattern }) => pattern);

const isBelow = (pattern: string, prefix: string): boolean => pattern === prefix || pattern.startsWith(`${prefix}/`);

function rowOf(pattern: string): Row | undefined {
  const found = rows.filter(({ prefix }) => isBelow(pattern, prefix));
  return found.sort((a, b) => b.prefix.length - a.prefix.length)[0];
}

describe('docs/internals/system-paths.md', () => {
  it('names each path, and a file that declares it', () => {
    expect(patterns.length).toBeGreaterThan(100);
    const wrong = patterns.filter((pattern) => {
      const lastWord = pattern.split('/').findLast((segment) => !segment.startsWith(':')) ?? '';
      const row = rowOf(pattern);
      return !row || !readFileSync(join(root, row.declaredIn), 'utf8').includes(lastWord);
    });
    expect(wrong).toEqual([]);
  });

  it('names nothing that is not there', () => {
    expect(rows.filter(({ prefix }) => !patterns.some((pattern) => isBelow(pattern, prefix)))).toEqual([]);
    const isFile = (path: string): boolean => !path.includes('/') || existsSync(join(root, path));
    expect(rows.flatMap(({ files }) => files).filter((path) => !isFile(path))).toEqual([]);
  });
});
