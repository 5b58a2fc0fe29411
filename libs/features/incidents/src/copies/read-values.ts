import type { Requester } from '@coffer/core-authorizer';
import { loopShare } from '@coffer/kernel';
import type { ReadSecret } from '../exposed-targets.ts';
import type { ExposureMarks, StoredSecret } from '../exposure-marks.ts';
import { credentialsOf, hasPasswords } from '../leaked-values.ts';
import { writesSecret, wroteVersion } from './caller-sight.ts';
import type { LeakedValues } from './value-matcher.ts';

/** The credentials that the caller's entity brought into a secret. A later patch only carries them along. */
async function introducedBy(caller: Requester, { mount, tree, name }: StoredSecret): Promise<ReadonlySet<string>> {
  const { versions = [] } = (await tree.take(mount.context.view, name)) ?? {};
  if (!versions.some((version) => wroteVersion(caller, version))) return new Set();
  const [own, ofOthers] = [new Set<string>(), new Set<string>()];
  for (const version of versions) {
    await loopShare();
    const isOwn = wroteVersion(caller, version);
    for (const value of credentialsOf(version.data)) if (!ofOthers.has(value)) (isOwn ? own : ofOthers).add(value);
  }
  return own;
}

/** The credentials in the secrets that leaked tokens read. Call it before a rotation pushes old versions out. */
export async function valuesReadIn(
  marks: ExposureMarks,
  secrets: readonly ReadSecret[],
  caller: Requester,
): Promise<LeakedValues> {
  const all = { values: new Set<string>(), fingerprints: new Set<string>(), vouched: new Set<string>() };
  let remembersPasswords = false;
  for (const secret of secrets) {
    const { stored } = secret;
    if (!stored || stored.mount.unavailable !== undefined) continue;
    await loopShare();
    const leaked = await marks.leakedIn(stored, stored.mount.context.view, secret);
    const { values, fingerprints } = leaked;
    remembersPasswords ||= leaked.remembersPasswords;
    for (const value of values) all.values.add(value);
    const guesses = writesSecret(caller, stored) ? new Set(values) : await introducedBy(caller, stored);
    for (const value of values) if (!guesses.has(value)) all.vouched.add(value);
    for (const fingerprint of fingerprints) all.fingerprints.add(fingerprint);
  }
  return { ...all, named: new Set(), hasPasswords: remembersPasswords || (await hasPasswords(all.values)) };
}
