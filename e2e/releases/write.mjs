/**
 * `write.mjs [CHECKOUT]` records the last release of releases.json: its public surface and its frozen data. The
 * checkout, by default this one, must be a build of that release.
 */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { root } from '../harness/program.mjs';
import { latestRelease } from './releases.mjs';
import { replayRequestsOf } from './replay.mjs';
import { responseSurface } from './response-surface.mjs';
import { declaredSurface, printSurface, surfaceFile } from './surface.mjs';

const checkout = resolve(process.argv[2] ?? root);
const program = join(checkout, 'apps/cli/bin/coffer');

const declared = declaredSurface(checkout);
const responses = responseSurface(await replayRequestsOf(latestRelease, { command: [program, 'server'] }), declared);
writeFileSync(surfaceFile, `# ${latestRelease.commit}\n${printSurface(declared)}${printSurface(responses)}`);
execFileSync(process.execPath, [join(root, 'e2e/storage/releases/write.mjs'), latestRelease.id, program], {
  stdio: 'inherit',
});
