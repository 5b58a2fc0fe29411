import { ApiError } from '@coffer/api-client';
import type { ApiClient } from '@coffer/api-client';
import { systemClock } from '@coffer/kernel';
import { PatientClient } from '../client/patient-client.ts';
import { hasDotSegment } from '../source/dot-segments.ts';
import { isEnterprise } from '../source/edition.ts';
import { openSource } from '../source/open-source.ts';
import type { ImportSource } from '../source/open-source.ts';
import { SourceError } from '../source/source-error.ts';
import type { Source } from '../source/source.ts';
import { Entries } from '../translate/entries.ts';
import { readMounts } from '../translate/mount-tables.ts';
import { Moved } from '../translate/moved.ts';
import { readStepUp } from '../translate/step-up.ts';
import { syncDestinations } from '../translate/sync-destinations.ts';
import { checkTarget } from './conflicts.ts';
import { Here } from './here.ts';
import { Journal } from './journal.ts';
import { keyedDigest } from './objects.ts';
import { partsOf } from './part.ts';
import type { Part } from './part.ts';
import { compare } from './plan.ts';
import type { Plan, Planning } from './plan.ts';
import {
  refuseAfterCutOver,
  refuseConflicts,
  refuseLiveMounts,
  refuseOlderSource,
  refuseOtherSource,
  refuseSuperseded,
  refuseUnknownOrder,
} from './refusals.ts';
import type { PartReport } from './report.ts';
import { changedParts } from './source-changes.ts';
import { spacesFrom } from './space.ts';
import type { Space } from './space.ts';
import { Survey } from './survey.ts';
import { TakeOver } from './take-over.ts';
import type { NamedResult, RunSettings } from './take-over.ts';
import { Reader, clusterWriter, dryWriter } from './target.ts';
import type { Forecast, ScratchResponses } from './target.ts';

/** What stays the same from the report to the run. */
export interface ImportOptions {
  /** Discard changes made in Coffer to imported objects, instead of refusing. It reads every imported object. */
  readonly overwrite?: boolean;
  /** Only `dryRun` will follow the survey, so the attempt is not recorded. */
  readonly isDry?: boolean;
  /** Gets how many objects of a part were read so far for the report. */
  readonly reading?: (part: string, count: number) => void;
  /** Gets how many keys of a running source were listed so far. */
  readonly listing?: (count: number) => void;
  /** Gets a message at the start of each pass over a running source. */
  readonly notify?: (message: string) => void;
}

export interface RunOptions {
  /** The source has stopped, and a cut-over follows. Only then may mounts that are not staged get leases. */
  readonly cutsOver?: boolean;
}

/** The faults of the plugins that the source needs. */
export interface PluginCheck {
  readonly warnings: readonly string[];
  /** One does not start, so a cut-over would be rejected. */
  readonly fails: boolean;
}

type Tell = (part: string, count: number) => void;

/** The source and the cluster, as read at one time. */
interface Comparison {
  readonly planning: Planning;
  readonly parts: readonly Part[];
  readonly plan: Plan;
  readonly survey: Survey;
  readonly reports: readonly PartReport[];
  readonly isEnterpriseSource: boolean;
  readonly timeMs: number;
}

/** The source, compared with the journal only. */
interface Reading extends Pick<Comparison, 'planning' | 'parts' | 'plan' | 'survey' | 'isEnterpriseSource'> {
  readonly spaces: readonly Space[];
}

/** After a longer wait for the confirmation, the run compares again: Coffer may have been changed meanwhile. */
const COMPARISON_AGE_MS_MAX = 5000;

/** How often a run tries to take the journal from another that keeps writing to it. */
const ATTEMPTS_MAX = 20;

/** @throws ImportError */
function refuseRun({ plan, survey }: Comparison, { cutsOver = false }: RunOptions): void {
  refuseConflicts(plan);
  if (!cutsOver) refuseLiveMounts(survey.liveParts);
}

/** A source that is open, and the server that takes it over. */
export class Import {
  readonly #source: Source;
  /** The UUID of the source's system mount. */
  readonly sourceId: string;
  readonly #client: ApiClient;
  readonly #options: ImportOptions;
  readonly #journal: Journal;
  #begun: Promise<void> | undefined;
  #comparison: Comparison | undefined;
  #changedParts: readonly string[] = [];
  #forecast: Forecast = { stagesMounts: false, leftBehind: [] };

  constructor(source: Source, sourceId: string, client: ApiClient, options: ImportOptions) {
    this.#source = source;
    this.sourceId = sourceId;
    this.#client = new PatientClient(client);
    this.#options = options;
    this.#journal = new Journal(this.#client, sourceId);
  }

  /** The API path of this source's journal. */
  get journalPath(): string {
    return `sys/import/${this.sourceId}`;
  }

  /** After `run`: the parts that a running source changed meanwhile. With any, the copy is incomplete. */
  get changedParts(): readonly string[] {
    return this.#changedParts;
  }

  /** After `dryRun`: how the import would end. */
  get forecast(): Readonly<Forecast> {
    return this.#forecast;
  }

  /**
   * Reads everything, and changes no object. If the source is on hold, it records the attempt: any earlier run is
   * stopped, and the cut-over is rejected until a run has finished.
   *
   * @throws SourceError for the first entry that cannot be read; ImportError, except for conflicts; ApiError and
   *   ConnectionError
   */
  async *survey(): AsyncGenerator<PartReport> {
    this.#comparison = await this.#compare();
    yield* this.#comparison.reports;
  }

  /** Has every node start the plugins that the last survey found in use. */
  async checkPlugins(): Promise<PluginCheck> {
    const plugins = [...(this.#comparison?.survey.leftBehind.plugins ?? [])].join(',');
    if (plugins === '') return { warnings: [], fails: false };
    const response = await this.#client.send({ method: 'GET', path: 'sys/import-check', query: { plugins } });
    const warnings = (response?.data?.problems ?? ['The check of the plugins gave no result.']) as readonly string[];
    return { warnings, fails: response?.data?.plugin_fails === true };
  }

  /** Lets a caller stop before it asks for a confirmation. @throws ImportError if `run` would, by the last survey */
  refuseEarly(options: RunOptions): void {
    if (this.#comparison) refuseRun(this.#comparison, options);
  }

  /**
   * Creates, changes and removes what differs from the last import. New mounts are staged until the cut-over.
   *
   * @param tell gets how many objects of a part were handled so far
   * @throws ImportError before anything is changed; as `survey`
   */
  async *run(tell: Tell, options: RunOptions = {}): AsyncGenerator<NamedResult> {
    const comparison = await this.#checked(options);
    // With `+ent`, the source's Terraform configuration would begin to send settings that never took effect there.
    if (comparison.planning.here.reportsEnterprise && !comparison.isEnterpriseSource)
      await this.#client.send({ method: 'POST', path: this.journalPath, body: { community: true } });
    yield* this.#apply(comparison, { tell, hasSourceChanged: () => this.#hasSourceChanged() });
  }

  /**
   * As `run`, but it changes nothing in the cluster. It imports the whole source into a scratch server, whose
   * responses stand in for the cluster's.
   *
   * @param scratch a client of an empty server, with a root token
   */
  async *dryRun(scratch: ApiClient, tell: Tell, options: RunOptions = {}): AsyncGenerator<NamedResult> {
    const comparison = await this.#checked(options);
    const responses: ScratchResponses = new Map();
    if (comparison.plan.actions.size > 0) {
      const trial = new Import(this.#source, this.sourceId, scratch, { ...this.#options, overwrite: false });
      await Array.fromAsync(trial.#apply(await trial.#compare(), { tell, scratch: responses }));
    }
    this.#forecast = { stagesMounts: false, leftBehind: [] };
    const writer = dryWriter(this.#client, this.sourceId, responses, this.#forecast);
    yield* this.#apply(comparison, { tell: () => undefined, writer });
  }

  close(): Promise<void> {
    return this.#source.close();
  }

  /** Records the attempt, if a cut-over could follow. @throws ImportError */
  async #begin(): Promise<void> {
    const { overwrite = false, isDry = false } = this.#options;
    const journal = this.#journal;
    const index = await this.#confirmSource();
    for (let attempt = 1; ; attempt++) {
      const here = await Here.ask(this.#client, this.sourceId, journal);
      refuseOtherSource(here);
      if (!overwrite) refuseOlderSource(journal, index);
      if (isDry || !here.isHeld) return;
      try {
        // Nothing is imported yet: the index can rise, but does not become known or unknown.
        return await journal.append([{ parts: [], index: journal.index && Math.max(journal.index, index ?? 0) }]);
      } catch (error) {
        if (!(error instanceof ApiError) || error.status !== 400 || attempt === ATTEMPTS_MAX) throw error;
      }
    }
  }

  /** See `RunSettings.confirmSource`. */
  async #confirmSource(): Promise<number | undefined> {
    const { running, index } = this.#source;
    if (!running) return index;
    const applied = await running.index();
    if ((await idOf(this.#source)) === this.sourceId) return applied;
    throw new SourceError(
      'unreadable',
      'another server responds at its address now: check it, and run the import again',
    );
  }

  async #compare(): Promise<Comparison> {
    const { overwrite = false, notify } = this.#options;
    await (this.#begun ??= this.#begin());
    const { pages } = this.#journal;
    const here = await Here.ask(this.#client, this.sourceId, this.#journal);
    refuseSuperseded(here, pages);
    refuseOtherSource(here);
    if (this.#source.running) notify?.('Reading the storage of the source');
    const { spaces, ...reading } = await this.#read(here, overwrite);
    const { planning, parts, plan, survey } = reading;
    await checkTarget(plan, planning);
    refuseAfterCutOver(here, plan, parts, this.#source.index);
    if (!overwrite) refuseUnknownOrder(here, this.#source, plan);
    return { ...reading, reports: survey.reports(spaces, plan), timeMs: systemClock.nowMs() };
  }

  /** A running server is not read at one point in time. Only reading it again shows that the copy is complete. */
  async #hasSourceChanged(): Promise<boolean> {
    if (!this.#source.running) return false;
    this.#options.notify?.('Checking whether the source changed during the import');
    // With the pages of a later run in it, this run's own journal could append again.
    const here = await Here.ask(this.#client, this.sourceId, new Journal(this.#client, this.sourceId));
    const { plan } = await this.#read(here, false);
    this.#changedParts = changedParts(plan, this.#journal, systemClock.nowMs());
    return this.#changedParts.length > 0;
  }

  async #read(here: Here, overwrite: boolean): Promise<Reading> {
    const { reading = () => undefined, listing } = this.#options;
    const source = (await this.#source.running?.list(listing)) ?? this.#source;
    const [client, all, journal] = [this.#client, new Entries(source), this.#journal];
    const salt = await new Entries(source).bytes('sys/token/salt');
    const reader = new Reader(client, keyedDigest(salt ?? Buffer.from(this.sourceId)));
    const planning: Planning = { here, journal, reader, overwrite };
    const spaces = await Array.fromAsync(spacesFrom(all, { id: 'root', path: '', entries: all, client, here }));
    const parts: Part[] = [];
    const moved = new Moved();
    const stepUp = await readStepUp(spaces, source.running?.read);
    for (const space of spaces) {
      const sync = await syncDestinations(space.path, source.running?.read);
      parts.push(...(await partsOf(space, moved, stepUp.get(space.path), sync)));
    }
    const survey = new Survey(client, planning);
    const plan = await compare(parts, planning, survey, reading);
    await this.#confirmSource();
    return { planning, parts, plan, spaces, survey, isEnterpriseSource: isEnterprise(source) };
  }

  /** A comparison serves one run. @throws ImportError */
  async #checked(options: RunOptions): Promise<Comparison> {
    const last = this.#comparison;
    this.#comparison = undefined;
    const comparison = last && systemClock.nowMs() - last.timeMs < COMPARISON_AGE_MS_MAX ? last : await this.#compare();
    refuseRun(comparison, options);
    return comparison;
  }

  #apply(
    { plan, planning, parts, survey }: Comparison,
    settings: Pick<RunSettings, 'tell'> & Partial<RunSettings>,
  ): AsyncIterable<NamedResult> {
    const { reader, journal } = planning;
    return new TakeOver(plan, planning, {
      writer: clusterWriter(this.#client, this.sourceId, reader, journal),
      leftBehind: survey.leftBehind,
      holdFor: this.sourceId,
      confirmSource: () => this.#confirmSource(),
      ...settings,
    }).run(parts);
  }
}

/** Of the mounts that each server has, the ids are its own. */
const idOf = async (source: Source): Promise<string | undefined> =>
  (await readMounts(new Entries(source))).find(({ type }) => type === 'system')?.uuid;

/**
 * Opens a source for a server.
 *
 * @param client of the server that takes it over, with a root token
 * @throws SourceError; ApiError and ConnectionError of the server that takes it over; and what the file system throws
 *   for a file that cannot be read
 */
export async function openImport(from: ImportSource, client: ApiClient, options: ImportOptions = {}): Promise<Import> {
  const source = await openSource(from);
  try {
    const id = await idOf(source);
    if (id === undefined) throw new SourceError('unreadable', 'the mount table is missing: this is not Vault storage');
    if (hasDotSegment(id)) throw new SourceError('unreadable', `the system mount has an invalid UUID: ${id}`);
    return new Import(source, id, client, options);
  } catch (error) {
    await source.close();
    throw error;
  }
}
