/* Turns what engines declare into conditions of the node. */
import type { Finding, PluginSource } from '@coffer/core-api';
import type { EngineType, MountCheck, MountCheckInfo, MountCondition, MountConditionInfo } from '@coffer/sdk';
import { inEachMount } from '../mounts.checks.ts';
import type { NodeCondition } from './node-subject.ts';

export type PluginList = Pick<PluginSource, 'list'>;

function detectorOf(type: EngineType, code: string): MountCondition<unknown> | MountCheck | undefined {
  return type.conditions?.find(({ info }) => info.code === code);
}

function conditionOf(info: MountConditionInfo): NodeCondition {
  return {
    ...info,
    scope: 'namespace',
    async detect({ life }) {
      const findings: Finding[] = [];
      for (const { type, engine, entry, prefix, unavailable } of await life.unsealed().mounts.loaded()) {
        const detector = detectorOf(type, info.code);
        if (!detector || !('detect' in detector) || unavailable !== undefined) continue;
        for (const finding of await detector.detect(engine))
          findings.push({ ...finding, namespace: entry.namespace, path: prefix + finding.path });
      }
      return findings;
    },
  };
}

function checkOf(info: MountCheckInfo): NodeCondition {
  return {
    ...info,
    scope: 'namespace',
    detect: inEachMount(async ({ type, view }, _services, nowMs) => {
      const detector = detectorOf(type, info.code);
      return detector && 'inspect' in detector ? detector.inspect(view, nowMs) : [];
    }),
  };
}

/** The conditions and production checks of all secrets engines and auth methods, mounted or not. */
export function engineConditions(plugins: PluginList): readonly NodeCondition[] {
  const engines = [...plugins.list('secret'), ...plugins.list('auth')];
  // Several entries of the list may load one module, as `jwt` and `oidc` do.
  const described = new Set(engines.flatMap(({ conditions = [] }) => conditions));
  return Array.from(described, (info) => (info.severity === 'advice' ? checkOf(info) : conditionOf(info)));
}
