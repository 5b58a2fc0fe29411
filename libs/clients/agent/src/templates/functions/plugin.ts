import { spawnSync } from 'node:child_process';
import { TemplateError, fromBytesText, toBytesText } from '@coffer/go-template';
import type { TemplateFunction } from '@coffer/go-template';
import type { AgentWorld } from '../../world.ts';
import { trimSpace } from './text.ts';

/** As consul-template waits. */
const RUN_MS_MAX = 30_000;
const OUTPUT_BYTES_MAX = 32 << 20;

/** `plugin "program" …`: what a program prints. Its arguments and output may be secret: errors hide them. */
export const pluginFunction = (env: AgentWorld['env']): TemplateFunction => ({
  parameters: ['string'],
  rest: 'string',
  run: (...given) => {
    const [program = '', ...texts] = given.map((text) => fromBytesText(String(text)));
    if (program === '') return '';
    if ([program, ...texts].some((text) => text.includes('\0')))
      throw new TemplateError('expected arguments without NUL bytes');
    const { error, status, signal, stdout } = spawnSync(
      program,
      texts.map(trimSpace).filter((text) => text !== ''),
      {
        env,
        stdio: ['ignore', 'pipe', 'ignore'],
        timeout: RUN_MS_MAX,
        killSignal: 'SIGKILL',
        maxBuffer: OUTPUT_BYTES_MAX,
      },
    );
    if (error) throw new TemplateError(`${program} cannot be run: ${String((error as NodeJS.ErrnoException).code)}`);
    if (status !== 0) throw new TemplateError(`${program} exited with ${signal ?? `exit code ${String(status)}`}`);
    return toBytesText(trimSpace(stdout.toString('utf8')));
  },
});
