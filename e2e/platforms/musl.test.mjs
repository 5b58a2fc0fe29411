import { it } from 'node:test';
import { assertSmokePasses } from './run-smoke.mjs';
import { muslRuntime } from './runtimes.mjs';

it('the portable package works on musl', async () => {
  // On Alpine, /etc/alpine-release selects the native modules in place of LIBC.
  await assertSmokePasses(['node'], { PATH: `${muslRuntime()}:/usr/bin:/bin`, LIBC: 'musl' });
});
