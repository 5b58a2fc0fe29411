import { loginWith, withRole } from './jwt-world.fixture.ts';

describe('bound_claims', () => {
  it.each([
    [{ team: 'core' }, { team: 'core' }, { team: 'Core' }],
    [{ team: ['core', 'ops'] }, { team: 'ops' }, { team: 'sales' }],
    [{ teams: 'ops' }, { teams: ['core', 'ops'] }, { teams: [] }],
    [{ level: 3 }, { level: 3 }, { level: '3' }],
    [{ admin: true }, { admin: true }, { admin: 'true' }],
    [{ '/team/name': 'core' }, { team: { name: 'core' } }, { '/team/name': 'core' }],
    [{ '/teams/1': 'core' }, { teams: ['ops', 'core'] }, { teams: ['core'] }],
    [{ 'https://a.example/b': 'c' }, { 'https://a.example/b': 'c' }, { 'https://a.example/b': null }],
    [{ '/a~1b/c~0d': 'e' }, { 'a/b': { 'c~d': 'e' } }, {}],
    [{ aud: 'vault' }, {}, { aud: ['vault2', 'other'] }],
    ['{"team":"core"}', { team: 'core' }, { team: 'ops' }],
  ])('%j lets in %j, and not %j', async (bound, right, wrong) => {
    const engine = await withRole({ bound_claims: bound, bound_audiences: ['vault', 'other'] });
    expect(await loginWith(engine, right)).toBeDefined();
    await expect(loginWith(engine, wrong)).rejects.toThrow('error validating claims: claim');
  });

  it('tells large numbers apart that JavaScript takes for one', async () => {
    const engine = await withRole({ bound_claims: '{"id":12345678901234567891}' });
    const rawNumber = (text: string): unknown => (JSON as unknown as { rawJSON(text: string): unknown }).rawJSON(text);
    expect(await loginWith(engine, { id: rawNumber('12345678901234567891') })).toBeDefined();
    await expect(loginWith(engine, { id: rawNumber('12345678901234567890') })).rejects.toThrow('does not match');
  });

  it('compares by globs where the role says so', async () => {
    const engine = await withRole({ bound_claims: { mail: ['*@a.example'] }, bound_claims_type: 'glob' });
    expect(await loginWith(engine, { mail: 'ann@a.example' })).toBeDefined();
    for (const mail of ['ann@a.example.evil', 7, ['x']])
      await expect(loginWith(engine, { mail })).rejects.toThrow('does not match');
  });

  it('lets in nobody by an object', async () => {
    const engine = await withRole({ bound_claims: { team: { name: 'core' } } });
    await expect(loginWith(engine, { team: 'core' })).rejects.toThrow('bound claim is not a string');
    await expect(loginWith(engine, { team: { name: 'core' } })).rejects.toThrow('received claim is not a string');
  });
});
