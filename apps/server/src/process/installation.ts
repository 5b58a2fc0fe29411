import { readFileSync } from 'node:fs';
import { readFile, realpath } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import type { Finding } from '@coffer/core-api';

/** A release names its version and a hash of its files here. */
const BUILD_ID = 'apps/cli/dist/build-id';

export interface RunningProgram {
  /** The release or checkout from which it loads its files. */
  readonly directory: string;
  /** What that directory held at the start. A checkout has no build ID. */
  readonly build: string | undefined;
  /** The path by which it was started, with its links unresolved. */
  readonly launcher: string;
}

function ignoreMissing(error: unknown): undefined {
  if (['ENOENT', 'ENOTDIR'].includes((error as NodeJS.ErrnoException).code ?? '')) return undefined;
  throw error;
}

/** Reads the build ID at once, before an upgrade can change it. */
export function programIn(directory: string, launcher = join(directory, 'apps/cli/bin/coffer')): RunningProgram {
  const place = { directory, launcher: resolve(launcher) };
  try {
    return { ...place, build: readFileSync(join(directory, BUILD_ID), 'utf8').trim() };
  } catch (error) {
    return { ...place, build: ignoreMissing(error) };
  }
}

/** This file lies four levels below the directory, bundled or not. */
export const thisProgram = programIn(resolve(import.meta.dirname, '../../../..'), process.env.COFFER_LAUNCHER);

const buildIn = (directory: string): Promise<string | undefined> =>
  readFile(join(directory, BUILD_ID), 'utf8').then((text) => text.trim(), ignoreMissing);

/** The launcher is `apps/cli/bin/coffer`. The npm package has its release in `dist/package`. */
async function buildStartedBy(launcher: string): Promise<string | undefined> {
  const script = await realpath(launcher).catch(ignoreMissing);
  if (script === undefined) return undefined;
  const root = resolve(script, '../../../..');
  return (await buildIn(root)) ?? buildIn(join(root, 'dist/package'));
}

/** Reports a program whose files were replaced, or whose launcher now starts another build. */
export async function restartFindings({ directory, build, launcher }: RunningProgram): Promise<readonly Finding[]> {
  if (build === undefined) return [];
  const [own, installed] = await Promise.all([buildIn(directory), buildStartedBy(launcher)]);
  if (own === build && installed === build) return [];
  const other = installed === undefined ? 'is missing or starts an unknown build' : `starts ${installed}`;
  const message = `The node runs build ${build}, but ${launcher} ${other}.`;
  if (own === build) return [{ message }];
  return [
    {
      message: `${message} Its files in ${directory} were replaced or deleted, so requests can fail.`,
      remedy: 'Restart and unseal the node now. In future, install each release in a directory of its own.',
    },
  ];
}
