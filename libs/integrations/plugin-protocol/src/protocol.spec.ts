import { systemClock, systemRandom } from '@coffer/kernel';
import { secret } from './backend-service.ts';
import { DATABASE } from './database-service.ts';
import { parseHandshake } from './handshake.ts';
import { newTlsIdentity } from './tls-identity.ts';

describe('a message', () => {
  it('rejects truncated bytes', () => {
    expect(() => secret.decode(Buffer.from('0a0508', 'hex'))).toThrow();
  });

  it('keeps durations and times', () => {
    const lease = { ttlSeconds: 10 * 365 * 86_400 + 1, issuedMs: 1_700_000_000_123 };
    expect(secret.decode(secret.encode({ lease })).lease).toMatchObject(lease);
  });

  it('keeps any JSON object', () => {
    const config = JSON.parse('{"a":[0,"",false,null,[],{}],"__proto__":{"b":1.5}}') as Record<string, unknown>;
    const { request } = DATABASE.Initialize;
    expect(JSON.stringify(request.decode(request.encode({ config })).config)).toBe(JSON.stringify(config));
  });
});

describe('a handshake', () => {
  const { certificate } = newTlsIdentity(systemClock, systemRandom);
  const base64 = certificate.replace(/-----.*-----|[\n=]/g, '');

  it('has the socket and the certificate', () => {
    expect(parseHandshake('database', `1|6|unix|/s|grpc|${base64}`)).toEqual({ socket: '/s', certificate });
  });

  it.each([
    ['usage: plugin [flags]', 'no plugin handshake'],
    [`1|6|unix|/s|grpc|${base64}`, 'protocol version 6, expected 5'],
    [`1|5|tcp|127.0.0.1:1|grpc|${base64}`, 'Unix socket'],
    ['1|5|unix|/s|grpc|', 'no valid TLS certificate'],
  ])('is rejected: %#', (line, reason) => {
    expect(() => parseHandshake('backend', line)).toThrow(reason);
  });
});
