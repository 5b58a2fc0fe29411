import type { BuiltInMount, DependentFinder, Hooks, KnownParts, PartContext, PartStages } from '@coffer/core-api';
import type { ServedWork } from '@coffer/core-define-part';
import { assert } from '@coffer/kernel';
import type { Reading } from '@coffer/metrics';
import type { PathDeclaration } from '@coffer/sdk';
import { CORE_PARTS } from './core-parts.ts';
import type { PartServices } from './core-parts.ts';
import { inOrder } from './in-order.ts';
import { joinHooks } from './join-hooks.ts';
import { PART_RECORDS } from './part-records.ts';
import { PartSequence } from './part-sequence.ts';

/** Makes the parts of a node that was just unsealed. Nothing runs yet. */
export function makeParts(given: Omit<PartContext, 'dependentFinders' | 'hooks' | 'recordKinds'>): {
  readonly services: PartServices;
  readonly stages: PartStages;
  readonly hooks: Hooks;
  readonly sequence: PartSequence;
} {
  // Filled below: parts are made in an order in which each finds what it needs.
  const services = {} as PartServices;
  const known: KnownParts = services;
  const dependentFinders: DependentFinder[] = [];
  const partHooks: Partial<Hooks>[] = [];
  const context = { ...given, hooks: joinHooks(partHooks), recordKinds: PART_RECORDS, dependentFinders };
  const mounts = mountsOfParts(context, known, () => services);
  const whole = { ...context, builtIn: [...context.builtIn, ...mounts] };
  const stages: PartStages = {};
  const parts = inOrder(CORE_PARTS).map((part) => {
    const { service, stages: own, dependents, hooks, ...life } = part.make(whole, known);
    Object.assign(services, { [part.name]: service });
    Object.assign(stages, own);
    if (dependents) dependentFinders.push(dependents);
    if (hooks) partHooks.push(hooks);
    return { name: part.name, ...life };
  });
  return { services, stages, hooks: context.hooks, sequence: new PartSequence(parts, context.log) };
}

/** Mounts that speak for parts, each with the paths that other parts add to it. */
function mountsOfParts(context: PartContext, known: KnownParts, services: () => PartServices): readonly BuiltInMount[] {
  const mounts = CORE_PARTS.flatMap((part) => part.mounts(context, known, services));
  const added = CORE_PARTS.flatMap((part) => part.pathsIn(services) ?? []);
  for (const { mount } of added)
    assert(
      mounts.some(({ path }) => path === mount),
      `a part is mounted at ${mount}`,
    );
  return mounts.map((mount) => {
    const { engine, path } = mount;
    const paths = added.filter((more) => more.mount === path).flatMap((more) => more.paths);
    return paths.length === 0 ? mount : { ...mount, engine: { ...engine, paths: [...engine.paths, ...paths] } };
  });
}

/**
 * The paths below `sys/` that parts declare.
 *
 * @param services throws while the node is sealed
 */
export function pathsOfParts(services: () => PartServices): readonly PathDeclaration<unknown>[] {
  return CORE_PARTS.flatMap((part) => part.paths(services));
}

/**
 * The tasks and intents that parts declare, for the `sys/` mount of the root namespace.
 *
 * @param services throws while the node is sealed
 */
export function workOfParts(services: () => PartServices): ServedWork {
  const all = CORE_PARTS.map((part) => part.work(services));
  return {
    taskTypes: all.flatMap(({ taskTypes }) => taskTypes),
    intentTypes: all.flatMap(({ intentTypes }) => intentTypes),
  };
}

/** The gauges that parts declare. @param services undefined while the node is sealed */
export function readingsOfParts(services: PartServices | undefined): readonly Reading[] {
  return CORE_PARTS.flatMap((part) => part.readings(services));
}
