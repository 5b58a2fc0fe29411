import { Entries } from './entries.ts';
import { Moved } from './moved.ts';
import { systemSettings } from './system-settings.ts';

it('prints the commands for audit devices with their filters, the fallback first', async () => {
  const devices = [
    { path: 'kv/', type: 'syslog', options: { filter: `path == "it's"` } },
    { path: 'rest/', type: 'syslog', options: { fallback: 'true' } },
  ];
  const stored = Buffer.from(JSON.stringify({ entries: devices }));
  const get = (key: string) => Promise.resolve(key === 'core/audit' ? stored : undefined);
  const entries = new Entries({ keys: ['core/audit'], get, close: () => Promise.resolve() });
  const found = [];
  const translator = systemSettings.find(({ name }) => name === 'audit devices');
  for await (const one of translator?.translate(entries, new Moved(), entries) ?? []) found.push(one);
  expect(found).toMatchObject([
    { remedy: 'coffer audit enable -path=rest/ syslog fallback=true' },
    { remedy: String.raw`coffer audit enable -path=kv/ syslog 'filter=path == "it'\''s"'` },
  ]);
});
