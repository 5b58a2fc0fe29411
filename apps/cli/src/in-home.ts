import { homedir } from 'node:os';
import { isWindows } from '@coffer/kernel';

/** A path as shells read it: `~` is the home folder. */
export const inHome = (path: string): string =>
  path.replace(isWindows ? /^~(?=[/\\]|$)/ : /^~(?=\/|$)/, () => homedir());
