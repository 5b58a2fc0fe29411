import { basename } from 'node:path';
import type { Log } from '@coffer/kernel';
import { KeyedLock, specialFileAt } from '@coffer/kernel';
import type { TemplateConfig, TemplateSettings } from '../config/agent-config.ts';
import { runCommand } from '../exec/run-command.ts';
import { idOf } from '../files/owner.ts';
import { readOrNone, writeWhole } from '../files/write-file.ts';
import type { AgentWorld } from '../world.ts';
import { AgentTemplate } from './agent-template.ts';
import type { Command } from './pending-commands.ts';
import type { Rendered } from './template-runner.ts';
import { UnfinishedCommand } from './unfinished-command.ts';

/** How the agent follows the commands of its templates. */
export interface CommandWatch {
  /** The agent exits once all is written. A command that has not succeeded is then repeated at its next start. */
  readonly runsOnce: boolean;
  readonly onFailure: () => void;
  /** @param key that of the command, which several templates may share */
  readonly onSuccess: (key: string) => Promise<void>;
}

/** Two templates may write the same file. They would share its draft, and so they write one after the other. */
const fileLocks = new KeyedLock();

/** Is the same for all paths that may lead to one file or to its backup: by links to folders, or in another case. */
const lockKeyOf = (destination: string): string =>
  basename(destination)
    .toLowerCase()
    .replace(/\.bak$/, '');

/** A file that a template makes. */
export class TemplateFile implements Rendered {
  readonly #config: TemplateConfig;
  readonly #world: AgentWorld;
  readonly #log: Log;
  readonly #commands: CommandWatch;
  readonly #unfinished: UnfinishedCommand | undefined;
  /** A special file cannot be read back. */
  #written = Buffer.alloc(0);
  readonly template: AgentTemplate;
  readonly waitSeconds: number;
  readonly waitSecondsMax: number;
  readonly name: string;
  readonly command: Command | undefined;

  /** @throws TemplateError for a mistake in the template */
  constructor(config: TemplateConfig, settings: TemplateSettings, world: AgentWorld, commands: CommandWatch) {
    this.#commands = commands;
    const isRepeated = commands.runsOnce && config.command.length > 0 && !config.toleratesErrors;
    this.#unfinished =
      isRepeated && !specialFileAt(config.destination) ? new UnfinishedCommand(config.destination) : undefined;
    this.#config = config;
    this.#world = world;
    this.#log = world.log.named('template');
    this.name = config.destination;
    const key = JSON.stringify(config.command);
    this.command = config.command.length > 0 ? { key, run: () => this.#run(key) } : undefined;
    this.waitSeconds = config.waitSeconds;
    this.waitSecondsMax = config.waitSecondsMax;
    this.template = new AgentTemplate(
      config,
      { destination: config.destination, renewalThreshold: settings.renewalThreshold },
      world,
    );
  }

  /** Writes the file where it is not so already. @returns whether its command is due @throws NodeJS.ErrnoException */
  take(text: string): Promise<boolean> {
    return fileLocks.run(lockKeyOf(this.name), () => this.#write(text));
  }

  async #write(text: string): Promise<boolean> {
    const { destination, mode, user, group, makesFolders, keepsBackup } = this.#config;
    const bytes = Buffer.from(text, 'latin1');
    const before = specialFileAt(destination) ? this.#written : await readOrNone(destination);
    if (before?.equals(bytes)) return this.#unfinished?.isRecorded ?? false;
    const owner = { owner: idOf('user', user), group: idOf('group', group) };
    await this.#unfinished?.record(makesFolders);
    await writeWhole(destination, bytes, { mode, ...owner, keepsOwner: true, makesFolders, keepsBackup });
    this.#written = bytes;
    this.#log.info('rendered', { destination });
    return true;
  }

  /** Records that its command has succeeded. If that fails, the next run only repeats the command. */
  async confirmCommand(): Promise<void> {
    await this.#unfinished?.clear().catch((error: unknown) => {
      this.#log.warn('failed to record that a template command succeeded', { destination: this.name, error });
    });
  }

  async #run(key: string): Promise<void> {
    const { destination, command, commandTimeoutSeconds } = this.#config;
    const end = await runCommand(command, commandTimeoutSeconds * 1000, this.#world).catch(String);
    if (end === 'exit 0') {
      this.#log.info('the template command succeeded', { destination });
      await this.#commands.onSuccess(key);
    } else {
      this.#log.error('the template command failed', { destination, end });
      if (!this.template.toleratesErrors) this.#commands.onFailure();
    }
  }
}
