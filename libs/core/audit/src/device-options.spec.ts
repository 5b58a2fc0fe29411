import { checkOptions, isJsonx, isTrue } from './device-options.ts';

const OWN = ['file_path', 'mode'];

describe('checkOptions', () => {
  it('takes the options of the type and those of all types', async () => {
    await checkOptions({ file_path: '/a', mode: '0600', log_raw: 'true', prefix: '@cee: ', format: 'json' }, OWN);
    await checkOptions({ hmac_accessor: 'false', elide_list_responses: 'true' }, OWN);
    await checkOptions({}, OWN);
  });

  it('takes booleans and formats in any case, as Vault does', async () => {
    const options = { log_raw: 'True', hmac_accessor: 'F', format: 'JSONx' };
    expect(await checkOptions(options, OWN)).toEqual([]);
    expect([isTrue(options.log_raw), isTrue(options.hmac_accessor), isJsonx(options)]).toEqual([true, false, true]);
  });

  it('warns of all others, and names those that are known', async () => {
    expect(await checkOptions({ file_path: '/a', skip_test: 'true', lograw: 'true' }, OWN)).toEqual([
      'options of the audit device that have no effect: "skip_test", "lograw"; ' +
        'expected elide_list_responses, exclude, fallback, file_path, filter, format, ' +
        'hmac_accessor, log_raw, mode, prefix',
    ]);
    for (const name of ['Log_Raw', 'log_raw ', '', 'constructor', '__proto__'])
      expect(String(await checkOptions(Object.fromEntries([[name, 'true']]), OWN))).toContain(`: "${name}"; expected`);
  });

  it('judges no names for a type that nobody knows: that is the mistake to tell', async () => {
    await expect(checkOptions({ tag: 'vault' }, undefined)).resolves.toEqual([]);
  });
});
