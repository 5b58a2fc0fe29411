import { ENVIRONMENT } from './environment.ts';
import { parseFlags } from './flags.ts';
import { clientSettings } from './http-flags.ts';

it('documents every variable that the client settings read', () => {
  const read = new Set<string>();
  const env = new Proxy({}, { get: (_, name: string) => void read.add(name) });
  clientSettings(parseFlags([], []).flags, env, undefined);
  const names = [...read].flatMap((name) => /^VAULT_(.+)/.exec(name)?.[1] ?? []);
  expect(names).toContain('ADDR');
  expect(names.filter((name) => !(name in ENVIRONMENT))).toEqual([]);
});
