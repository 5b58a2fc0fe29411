import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TemplateConfig } from '../config/agent-config.ts';
import { USUAL_SETTINGS } from '../config/read-templates.ts';
import { TestServer } from '../test-server.fixture.ts';
import { TemplateFile } from './template-file.ts';

describe('templates that write the same file', () => {
  const server = new TestServer();
  let root: string;
  beforeAll(async () => {
    root = mkdtempSync(join(tmpdir(), 'template-file-'));
    await server.open();
  });
  afterAll(async () => {
    rmSync(root, { recursive: true });
    await server.close();
  });

  it('write in their order, also through a link to its folder', async () => {
    mkdirSync(join(root, 'folder'));
    symlinkSync('folder', join(root, 'link'));
    writeFileSync(join(root, 'folder/secret'), 'link');
    const commands = { runsOnce: false, onFailure: () => undefined, onSuccess: () => Promise.resolve() };
    const write = (folder: string): Promise<boolean> => {
      const config = { destination: join(root, folder, 'secret'), contents: '', command: [], denied: [] };
      return new TemplateFile(config as unknown as TemplateConfig, USUAL_SETTINGS, server.world(), commands).take(
        folder,
      );
    };
    expect(await Promise.all([write('folder'), write('link')])).toEqual([true, true]);
    expect(readFileSync(join(root, 'folder/secret'), 'utf8')).toBe('link');
    expect(readdirSync(join(root, 'folder'))).toEqual(['secret']);
  });
});
