import { describe, expect, it } from '@jest/globals';
import { ConfigError } from '@coffer/hcl';
import { parseServerConfig } from './load-server-config.ts';

const seedsOf = (text: string) =>
  parseServerConfig(`${text}\nstorage "inmem" {}\nlistener "tcp" { tls_disable = true }`, 'f.hcl').seeds;

const request = (more: string): string => `initialize "a" {
  request "r" {
    ${more}
  }
}`;

describe('what a new cluster does first', () => {
  it('is read in its order, with values from elsewhere', () => {
    const seeds = seedsOf(`
initialize "logins" {
  request "method" {
    operation = "create"
    path      = "sys/auth/userpass"
    data      = { type = "userpass" }
  }
  request "ann" {
    operation     = "update"
    path          = "auth/userpass/users/ann"
    allow_failure = true
    data = {
      password       = { eval_source = "env" eval_type = "string" env_var = "PASSWORD" require_present = true }
      token_policies = ["dev", { eval_source = "file" path = "/policy" }]
      again = { eval_source = "response" response_name = "method" field_selector = ["data", "x"] }
    }
  }
}`);
    expect(seeds.map(({ name, operation, mayFail }) => [name, operation, mayFail])).toEqual([
      ['logins/method', 'create', false],
      ['logins/ann', 'update', true],
    ]);
    expect(seeds[0]).toMatchObject({
      path: 'sys/auth/userpass',
      data: { type: 'userpass' },
      place: { file: 'f.hcl', position: { line: 3, column: 3 } },
    });
    expect(seeds[1]?.data).toMatchObject({
      password: { from: { source: 'env', variable: 'PASSWORD', isRequired: true }, type: 'string' },
      token_policies: ['dev', { from: { source: 'file', path: '/policy' } }],
      again: { from: { source: 'response', of: 'logins/method', selector: ['data', 'x'] } },
    });
  });

  it.each([
    [request('path = "x"'), '2:3: request: expected an operation, such as operation = "update"'],
    [request('operation = "updat"'), '3:17: operation: expected one of create, read, update'],
    [request('operation = "update"'), '2:3: request: expected path = "…"'],
    [request('operation = "update" path = 1'), '3:33: path: expected a string'],
    [request('operation = "update" path = "x" data = 1'), '3:44: data: expected { … }'],
    [request('operation = "update" path = "x" pth = "y"'), '3:37: request: "pth" is unknown: expected operation, path'],
    [request('operation = "update" path = { eval_source = "evn" }'), 'eval_source: expected one of env, file'],
    [request('operation = "update" path = { eval_source = "env" }'), '3:33: expected env_var = "…"'],
    [
      request('operation = "update" path = { eval_source = "response" response_name = "r" }'),
      'response_name: expected an earlier request, not "a/r"',
    ],
    ['initialize "a b" {}', '1:1: initialize: expected a name of letters'],
    ['initialize "a" {}\ninitialize "a" {}', '2:1: initialize "a": expected a unique name'],
    ['initialize "a" { requst "r" {} }', '1:18: initialize: "requst" is unknown'],
  ])('is refused where it is wrong: %s', (text, told) => {
    const complaint = (): unknown => seedsOf(text);
    expect(complaint).toThrow(ConfigError);
    expect(complaint).toThrow(told);
  });
});
