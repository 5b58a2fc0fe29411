import { existsSync, lstatSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ApiClient } from '@coffer/api-client';
import { silentLog } from '@coffer/kernel';
import { TestServer } from '../test-server.fixture.ts';
import { CredentialFiles } from './credentials.ts';

describe('the credentials of an agent', () => {
  const server = new TestServer();
  const folder = mkdtempSync(join(tmpdir(), 'credentials-'));
  beforeAll(() => server.open());
  afterAll(async () => {
    await server.close();
    rmSync(folder, { recursive: true });
  });

  const jwtIn = async (path: string, more: Readonly<Record<string, string>> = {}): Promise<string | undefined> => {
    const config = { path, role: 'a', ...more };
    const method = { type: 'jwt', minBackoffSeconds: 1, maxBackoffSeconds: 8, exitOnError: false, config };
    return (await new CredentialFiles(method, silentLog).read(new ApiClient(server.world().settings))).jwt;
  };

  it.each([
    ['false', false, true],
    ['true', true, false],
  ])('are removed behind a link where they should be: %s', async (follows, isLinkThere, isTargetThere) => {
    const [target, link] = [join(folder, `target-${follows}`), join(folder, `link-${follows}`)];
    writeFileSync(target, 'ey');
    symlinkSync(target, link);
    expect(await jwtIn(link, { remove_jwt_follows_symlinks: follows })).toBe('ey');
    expect(lstatSync(link, { throwIfNoEntry: false }) !== undefined).toBe(isLinkThere);
    expect(existsSync(target)).toBe(isTargetThere);
  });

  it('are good though their file cannot be removed (needs Linux: /proc)', async () => {
    const path = '/proc/version';
    expect(await jwtIn(path)).toBe(readFileSync(path, 'utf8').trim());
  });
});
