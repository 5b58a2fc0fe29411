import type { ApiRequest } from '@coffer/api-client';
import type { CommandContext } from '../../command.ts';
import { parseFlags } from '../../flags.ts';
import { howToAskWhy, policyExplain } from './policy-explain.ts';

const DENIED = {
  allowed: false,
  message: 'the rule for "kv/*" does not grant update',
  rules: [{ policy: 'dev', line: 3, path: 'kv/*', capabilities: ['read', 'list'], why: 'it decides' }],
  grant: 'path "kv/a" {\n}\n',
};

async function run(argv: readonly string[], data: object): Promise<{ asked: ApiRequest[]; text: string }> {
  const asked: ApiRequest[] = [];
  const lines: string[] = [];
  const client = {
    send: (request: ApiRequest) => {
      asked.push(request);
      return Promise.resolve({ data: { subject: 'your own token', ...data } });
    },
  };
  const flags = Array.isArray(policyExplain.flags) ? policyExplain.flags : [];
  const print = { value: () => false, line: (text: string) => lines.push(text) };
  const context = {
    client,
    probe: client,
    print,
    readInput: () => '',
    ...parseFlags(argv, flags),
  } as unknown as CommandContext;
  expect(await policyExplain.run(context)).toBe(0);
  return { asked, text: lines.join('\n') };
}

describe('policy explain', () => {
  it('asks for the request and shows the rules, and the policy that would grant', async () => {
    const { asked, text } = await run(['-operation=write', '-client-address=10.0.0.1', 'kv/a', 'ttl=1h'], DENIED);
    expect(asked).toEqual([
      {
        method: 'POST',
        path: 'sys/internal/explain',
        body: { path: 'kv/a', operation: 'write', parameters: { ttl: '1h' }, client_address: '10.0.0.1' },
      },
    ]);
    expect(text).toContain('Denied: the rule for "kv/*" does not grant update');
    expect(text).toMatch(/dev:3 +kv\/\* +read, list +it decides/);
    expect(text).toContain('This policy would grant it:\n\npath "kv/a" {\n}');
  });

  it('prints no verdict unless the response says whose it is', async () => {
    await expect(run(['-name=ann', 'kv/a'], { ...DENIED, subject: undefined })).rejects.toThrow('whose access');
  });

  it('takes a person, and lists their other logins', async () => {
    const others = [{ subject: 'ldap/ann', allowed: true, message: 'granted' }];
    const { asked, text } = await run(['-name=ann', 'kv/a'], {
      ...DENIED,
      subject: 'userpass/ann',
      other_logins: others,
    });
    expect(asked[0]?.body).toMatchObject({ name: 'ann' });
    expect(text).toMatch(/^Denied: .*\nFor userpass\/ann\.\n[^]*ldap\/ann +Allowed: granted/);
  });

  it('does not call an uncertain request allowed', async () => {
    const { text } = await run(['kv/a'], { allowed: true, uncertain: true, message: 'it needs more', rules: [] });
    expect(text).toBe('Not certain: it needs more\nFor your own token.');
  });

  it('marks a conditional grant', async () => {
    const { text } = await run(['kv/a'], { allowed: true, decision: 'conditional', message: 'granted', rules: [] });
    expect(text).toBe('Allowed only with MFA or approval: granted\nFor your own token.');
  });

  it('says why nothing would grant it', async () => {
    const { text } = await run(['kv/a'], { allowed: false, message: 'no', rules: [], advice: 'change the rules' });
    expect(text).toBe('Denied: no\nFor your own token.\n\nchange the rules');
  });

  it('is proposed where something was refused, in words that a shell takes as they are', () => {
    const how = (path: string, namespace = ''): string => howToAskWhy({ operation: 'read', path, namespace }, 'coffer');
    expect(how('kv/a')).toBe('To see which rule decided: coffer policy explain -operation=read kv/a');
    expect(how('kv/a', 'payments/dev')).toMatch(/policy explain -namespace=payments\/dev -operation=read kv\/a$/);
    expect(how("a b'$(c)")).toMatch(/read 'a b'"'"'\$\(c\)'$/);
  });
});
