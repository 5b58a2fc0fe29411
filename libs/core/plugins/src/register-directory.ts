import { createHash } from 'node:crypto';
import { readFile, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { RequestError } from '@coffer/sdk';
import { catalogIn, putRegistration } from './catalog.ts';
import type { PluginService } from './plugin-service.ts';
import { checkRegistration } from './registration.ts';

/**
 * For a development server: registers each plugin in the plugin directory under its file name. Other files are logged.
 *
 * @throws Error where the directory cannot be read
 */
export async function registerDirectory(service: PluginService, directory: string): Promise<void> {
  const { transactor, log } = service.deps;
  for (const file of await readdir(directory, { withFileTypes: true })) {
    if (!file.isFile()) continue;
    const { name } = file;
    const content = await readFile(join(directory, name));
    const sha256 = createHash('sha256').update(content).digest('hex');
    try {
      const { kind, registration } = await checkRegistration(service, undefined, name, { command: name, sha256 });
      await transactor.run((transaction) => putRegistration(catalogIn(transaction), kind, name, registration));
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      log.warn('skipped a file in the plugin directory', { file: name, reason: error.message });
    }
  }
}
