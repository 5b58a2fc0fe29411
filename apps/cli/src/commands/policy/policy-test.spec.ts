import { describe, expect, it } from '@jest/globals';
import type { ApiRequest, ApiResponse } from '@coffer/api-client';
import { ApiError } from '@coffer/api-client';
import type { CommandContext } from '../../command.ts';
import { parseFlags } from '../../flags.ts';
import { policyTest } from './policy-test.ts';

/** A server that has the policy `dev`, which allows to read `secret/a`. */
function run(args: readonly string[], input = ''): { asked: ApiRequest[]; lines: string[]; code: Promise<number> } {
  const asked: ApiRequest[] = [];
  const lines: string[] = [];
  const send = (request: ApiRequest): Promise<ApiResponse> => {
    asked.push(request);
    if (request.path === 'sys/policies/acl/dev') return Promise.resolve({ data: { policy: '…' } });
    if (request.path === 'sys/policies/trial/acl/dev')
      return Promise.resolve({
        data: { warnings: [], changes: [], holders: [], tokens: 2, complete: true, unknown: [] },
      });
    if (request.path === 'auth/token/create') return Promise.resolve({ auth: { client_token: 'b.1' } } as ApiResponse);
    if (request.path !== 'sys/capabilities')
      return Promise.reject(new ApiError({ method: 'GET', url: '', status: 404 }, [], { errors: [] }));
    const { paths } = request.body as { paths: readonly string[] };
    const data = Object.fromEntries(paths.map((path) => [path, [path === 'secret/a' ? 'read' : 'deny']]));
    return Promise.resolve({ data });
  };
  const print = { value: () => false, line: (text: string) => lines.push(text) };
  const specs = Array.isArray(policyTest.flags) ? policyTest.flags : [];
  const context = { client: { send }, ...parseFlags(args, specs), print, readInput: () => input };
  return { asked, lines, code: Promise.resolve().then(() => policyTest.run(context as unknown as CommandContext)) };
}

describe('policy test', () => {
  it('judges by a token that has the policy alone and is stored nowhere', async () => {
    const { asked, lines, code } = run(['Dev', 'secret/a']);
    expect(await code).toBe(0);
    expect(lines).toEqual(['read']);
    expect(asked[1]?.body).toEqual({ type: 'batch', policies: ['dev'], no_default_policy: true, ttl: '1m' });
    expect(asked[2]?.body).toEqual({ token: 'b.1', paths: ['secret/a'] });
  });

  it('takes paths from standard input, one a line, each once', async () => {
    const { lines, code } = run(['dev'], 'secret/a\n\n secret/b \nsecret/a\n');
    expect(await code).toBe(0);
    expect(lines).toEqual(['secret/a: read', 'secret/b: deny']);
  });

  it('tries a policy that comes on standard input, and wants its name', async () => {
    const { asked, lines, code } = run(['-name=dev', '-', 'kv/a'], 'path "kv/a" {}');
    expect(await code).toBe(0);
    expect(asked[0]?.body).toEqual({ policy: 'path "kv/a" {}', paths: ['kv/a'] });
    expect(lines).toEqual(['Tokens with the policy "dev": 2', 'Nothing changes']);
    await expect(run(['-'], 'path "kv/a" {}').code).rejects.toThrow('-name=NAME');
  });

  it('asks for nothing without a path, and makes no token for a policy that is not there', async () => {
    const empty = run(['dev'], '\n');
    await expect(empty.code).rejects.toThrow('No path given');
    expect(empty.asked).toEqual([]);
    const unknown = run(['other', 'secret/a']);
    await expect(unknown.code).rejects.toThrow('No policy named: other');
    expect(unknown.asked).toHaveLength(1);
  });
});
