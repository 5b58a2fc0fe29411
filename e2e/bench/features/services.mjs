/** The outside services of rows: databases, directories and mocks. All servers share one of each. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** @typedef {'row' | 'run'} Lifetime */

const newScope = () => ({ started: new Map(), cleanups: new AsyncDisposableStack() });
const scopes = { row: newScope(), run: newScope() };

/**
 * Starts a service, unless another server's set-up has. Most end with their row, so that their background work does
 * not slow down later rows.
 *
 * @template T
 * @param {(cleanups: AsyncDisposableStack) => Promise<T>} start
 * @param {Lifetime} lifetime
 * @returns {Promise<T>}
 */
export function service(start, lifetime = 'row') {
  const { started, cleanups } = scopes[lifetime];
  if (!started.has(start)) started.set(start, start(cleanups));
  return started.get(start);
}

/** @param {Lifetime} lifetime */
export async function stopServices(lifetime) {
  const { cleanups } = scopes[lifetime];
  scopes[lifetime] = newScope();
  await cleanups.disposeAsync();
}

/** @param {AsyncDisposableStack} cleanups @returns {string} a directory that is removed with the service */
export function serviceFolder(cleanups) {
  const folder = mkdtempSync(join(tmpdir(), 'bench-service-'));
  cleanups.defer(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}
