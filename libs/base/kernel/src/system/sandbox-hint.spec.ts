import { readFileSync } from 'node:fs';
import { sandboxHint } from './sandbox-hint.ts';

const [, directory = ''] = /^RuntimeDirectory=(.*)$/m.exec(readFileSync('deploy/systemd/coffer.service', 'utf8')) ?? [];

it.each([
  [{ code: 'EROFS', path: '/srv/audit.log' }, /ReadWritePaths=/],
  [{ code: 'EROFS', syscall: 'listen', address: '/run/vault.sock', port: -1 }, /run\/coffer-server/],
  [{ code: 'EACCES', syscall: 'listen', address: '::', port: 443 }, /CAP_NET_BIND_SERVICE/],
  [{ code: 'EACCES', path: '/home/ann/key.pem' }, /ProtectHome=/],
  [{ code: 'ENOENT', syscall: 'connect', address: '/tmp/audit.sock' }, /private \/tmp/],
  [{ code: 'EACCES', syscall: 'listen', address: '/var/lib/coffer/a/api.sock', port: -1 }, /^$/],
  [{ code: 'ENOSPC', path: '/tmp/a' }, /^$/],
  [undefined, /^$/],
])('names the remedy for %j, and only under the systemd unit', (error, expected) => {
  process.env.RUNTIME_DIRECTORY = '/run/other';
  expect(sandboxHint(error)).toBe('');
  process.env.RUNTIME_DIRECTORY = `/run/other:/run/${directory}`;
  expect(sandboxHint(error)).toMatch(expected);
});
