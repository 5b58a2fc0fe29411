import { LogGate, SerialQueue } from '@coffer/kernel';
import type { CancelTimer, Log } from '@coffer/kernel';
import { gauge } from '@coffer/metrics';
import type { Reading } from '@coffer/metrics';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import { conditionData, limited } from './condition.ts';
import type { Condition } from './condition.ts';
import { evaluate, withTenantEffects } from './evaluate.ts';
import type { Evaluation, Query } from './evaluate.ts';
import type { NodeSubject } from './node-subject.ts';

const REFRESH_MS = 5000;
const EVERYTHING: Query = { kind: 'conditions', within: ROOT_NAMESPACE };

const keyOf = ({ type, node, namespace, path, isUnknown }: Condition): string =>
  JSON.stringify([type.code, node, namespace?.id, path, isUnknown === true]);

/** Tracks the conditions that this node detects, for their start, the log and the metric. */
export class ConditionMonitor {
  readonly #subject: NodeSubject;
  readonly #log: Log;
  readonly #logGate: LogGate;
  readonly #refreshes = new SerialQueue();
  #queued: Promise<Evaluation> | undefined;
  #known = new Map<string, Condition>();
  #cancel: CancelTimer | undefined;

  constructor(subject: NodeSubject) {
    this.#subject = subject;
    this.#log = subject.parts.log.named('conditions');
    this.#logGate = new LogGate(subject.parts.clock);
  }

  start(): void {
    this.stop();
    const cancel = this.#subject.parts.clock.after(REFRESH_MS, () => {
      void this.#refresh().then(() => this.#cancel === cancel && this.start());
    });
    this.#cancel = cancel;
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }

  /** The result is never older than the call. */
  async evaluate(query: Query): Promise<Evaluation> {
    if (query.kind === 'checks') return this.#evaluate(query);
    const all = await this.#refresh();
    return query.within.path === '' ? all : withTenantEffects(this.#subject, all, query.within);
  }

  /** The number of conditions by code. */
  readings(): readonly Reading[] {
    const series = new Map<string, Reading>();
    for (const condition of this.#known.values()) {
      const { code, severity, status } = conditionData(condition);
      const count = (series.get(code + status)?.value ?? 0) + 1;
      series.set(code + status, gauge('core.conditions', count, { code, severity, status }));
    }
    return [...series.values()];
  }

  #evaluate(query: Query): Promise<Evaluation> {
    return evaluate(this.#subject, query, (code, error) => {
      if (this.#logGate.opens(code)) this.#log.warn('failed to evaluate a condition', { code, error });
    });
  }

  /** Callers share a refresh that has not begun. */
  #refresh(): Promise<Evaluation> {
    return (this.#queued ??= this.#refreshes.take(async () => {
      await Promise.resolve();
      this.#queued = undefined;
      return this.#track(await this.#evaluate(EVERYTHING));
    }));
  }

  #track({ codes, conditions }: Evaluation): Evaluation {
    const before = this.#known;
    const nowMs = this.#subject.parts.clock.nowMs();
    const dated = conditions.map((one) => ({
      ...one,
      sinceMs: one.sinceMs ?? before.get(keyOf(one))?.sinceMs ?? nowMs,
    }));
    const unknownCodes = new Set(dated.filter(({ isUnknown }) => isUnknown).map(({ type }) => type.code));
    this.#known = new Map(dated.map((condition) => [keyOf(condition), condition]));
    for (const condition of limited(dated.filter((one) => !before.has(keyOf(one)))))
      this.#log.warn(condition.isUnknown ? 'condition unknown' : 'condition active', logFields(condition));
    // What is no longer evaluated here, as after a loss of leadership, has not therefore ended.
    const hasCleared = (one: Condition): boolean =>
      !this.#known.has(keyOf(one)) && codes.includes(one.type.code) && !unknownCodes.has(one.type.code);
    for (const { type, node, namespace, path } of limited(
      [...before.values()].filter((one) => !one.isUnknown && hasCleared(one)),
    ))
      this.#log.info('condition cleared', withoutEmpty({ code: type.code, node, namespace: namespace?.path, path }));
    return { codes, conditions: dated };
  }
}

type Fields = Readonly<Record<string, string | undefined>>;

const withoutEmpty = (fields: Fields): Fields =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value));

function logFields(condition: Condition): Fields {
  const { code, severity, node, namespace, path, message, effect, remedy, command } = conditionData(condition);
  return withoutEmpty({ code, severity, node, namespace, path, detail: message, effect, remedy, command });
}
