import { denying } from './policies.ts';

const deniedIn = (text: string): readonly string[] =>
  [...denying(text).matchAll(/^path "(.*)" \{ capabilities = \["deny"\] \}$/gm)].map(([, path = '']) => path);

describe('denying', () => {
  it('denies each path of a policy in HCL', () => {
    const text = 'path "a/*" { capabilities = ["read"] }\npath\n"b/{{identity.entity.id}}"\n{ policy = "deny" }';
    expect(deniedIn(text)).toEqual(['a/*', 'b/{{identity.entity.id}}']);
  });

  it('denies each path of a policy in JSON', () => {
    const text = JSON.stringify({ path: { 'a/*': { capabilities: ['read'] }, b: [{ capabilities: ['deny'] }] } });
    expect(deniedIn(text)).toEqual(expect.arrayContaining(['a/*', 'b']));
  });
});
