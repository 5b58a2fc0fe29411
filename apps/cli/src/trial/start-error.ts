import { relative } from 'node:path';
import { CommandError } from '../command-error.ts';

/** A reason why the trial cluster cannot start, which the user can correct. */
export class StartError extends CommandError {
  constructor(reason: string) {
    super(`Cannot start the cluster: ${reason}`, 1);
  }
}

/** A path as the user would type it. */
export function short(path: string): string {
  const near = relative(process.cwd(), path) || '.';
  return near.length < path.length ? near : path;
}
