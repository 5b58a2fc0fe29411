import { checkOptions } from './device-options.ts';

const OWN = ['file_path', 'mode'];

describe('checkOptions', () => {
  it('takes the options of the type and those of all types', async () => {
    await checkOptions({ file_path: '/a', mode: '0600', log_raw: 'true', prefix: '@cee: ', format: 'json' }, OWN);
    await checkOptions({ hmac_accessor: 'false', elide_list_responses: 'true' }, OWN);
    await checkOptions({}, OWN);
  });

  it('names all others, and those that are known', async () => {
    await expect(checkOptions({ file_path: '/a', filter: 'operation == update', lograw: 'true' }, OWN)).rejects.toThrow(
      'unknown options of the audit device: "filter", "lograw"; ' +
        'expected elide_list_responses, exclude, file_path, format, hmac_accessor, log_raw, mode, prefix',
    );
    for (const name of ['fallback', 'Log_Raw', 'log_raw ', '', 'constructor', '__proto__'])
      await expect(checkOptions(Object.fromEntries([[name, 'true']]), OWN)).rejects.toThrow(
        `device: "${name}"; expected`,
      );
  });

  it('judges no names for a type that nobody knows: that is the mistake to tell', async () => {
    await expect(checkOptions({ tag: 'vault' }, undefined)).resolves.toBeUndefined();
  });
});
