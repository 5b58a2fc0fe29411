import { askRemote } from './remote.ts';
import type { Program } from './remote.ts';

/** The request is aborted before it starts, so nothing is sent. */
const ask = (program: Program, env: Record<string, string>) =>
  askRemote(program, env, { path: 'kv/a', parameters: {}, signal: AbortSignal.abort() });

it.each<[Program, Record<string, string>]>([
  ['Consul', { CONSUL_HTTP_ADDR: 'consul.invalid:8500', CONSUL_HTTP_TOKEN: 't' }],
  ['Nomad', { NOMAD_ADDR: 'nomad.invalid:4646', NOMAD_HTTP_AUTH: 'a:b' }],
])('sends no credentials to a %s on another host without a scheme', async (program, env) => {
  await expect(ask(program, env)).rejects.toThrow(/plaintext: begin \w+ with https:/);
});

it.each<Record<string, string>>([
  { CONSUL_HTTP_ADDR: 'http://consul.invalid:8500', CONSUL_HTTP_TOKEN: 't' },
  { CONSUL_HTTP_ADDR: 'consul.invalid:8500', CONSUL_HTTP_TOKEN: 't', CONSUL_HTTP_SSL: 'false' },
  { CONSUL_HTTP_ADDR: 'consul.invalid:8500' },
  { CONSUL_HTTP_TOKEN: 't' },
])('accepts a stated scheme, a local agent, or no credentials: %j', async (env) => {
  await expect(ask('Consul', env)).rejects.not.toThrow(/plaintext/);
});
