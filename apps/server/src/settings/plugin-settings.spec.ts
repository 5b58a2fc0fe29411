import { parseServerConfig } from '@coffer/config';
import { pluginSettings } from './plugin-settings.ts';

const configOf = (lines: string) =>
  parseServerConfig(`storage "inmem" {}\nlistener "tcp" { tls_disable = true }\n${lines}`);

it('reads the plugin settings, and notes none as without effect', () => {
  const config = configOf(
    'plugin_directory = "/p"\nplugin_tmpdir = "/t"\nplugin_file_uid = 7\nplugin_file_permissions = "0775"',
  );
  expect(config.notes).toEqual([]);
  expect(pluginSettings(config, false)).toEqual({
    directory: '/p',
    temporaryDirectory: '/t',
    fileCheck: { uid: 7, mode: 0o775 },
  });
});

it('checks files only where that is asked for', () => {
  expect([false, true].map((checks) => pluginSettings(configOf(''), checks).fileCheck)).toEqual([undefined, {}]);
});

it.each(['775', '"2775"', '"02775"', '"00775"', '"0o775"'])('reads the mode %s as octal', (value) => {
  expect(configOf(`plugin_file_permissions = ${value}`)).toMatchObject({ pluginFileMode: 0o775, notes: [] });
});

it.each(['"rwx"', '"0999"', 'true', '["0775"]', '{ mode = "0775" }'])(
  'starts with the mode %s, warns, and lets nobody else write',
  (value) => {
    const config = configOf(`plugin_file_permissions = ${value}`);
    expect(config.notes.map(({ key }) => key)).toEqual(['plugin_file_permissions']);
    expect(pluginSettings(config, false).fileCheck).toEqual({ uid: undefined, mode: 0 });
  },
);

it('starts with the user -1, and warns', () => {
  const config = configOf('plugin_file_uid = -1');
  expect([config.pluginFileUid, config.notes.map(({ key }) => key)]).toEqual([undefined, ['plugin_file_uid']]);
});
