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

it('reads a mode without quotes as octal, and rejects others', () => {
  expect(configOf('plugin_file_permissions = 775').pluginFileMode).toBe(0o775);
  expect(() => configOf('plugin_file_permissions = "rwx"')).toThrow('plugin_file_permissions: expected an octal');
});
