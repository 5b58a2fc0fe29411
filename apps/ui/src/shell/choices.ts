import { useMemo } from 'react';
import { useNavigate } from '@tanstack/react-router';
import { useCapabilities } from '../api/capabilities.ts';
import { useMounts } from '../api/mounts.ts';
import { useAllMounts } from '../engines/use-api-document.ts';
import type { AnyMount } from '../engines/use-api-document.ts';
import { chooseScheme } from '../look/scheme.ts';
import { copy } from '../parts/copy.ts';
import { usePolicyNames } from '../policies/policy-api.ts';
import { OF, REMOVE, WHO, useMayUse } from '../screens/access/access-api.ts';
import { useMayListRotations } from '../screens/rotation/rotations-link.tsx';
import { useTools } from '../screens/tools/use-tools.ts';
import { useListed } from '../secrets/use-listed.ts';
import { useOpenStore } from '../secrets/use-open-store.ts';
import { useIdentityChoices } from './identity-choices.ts';
import type { Choice } from './ranked.ts';
import { useScreens } from './screens.ts';

const POLICIES = 'sys/policies/acl/';
const NONE: readonly string[] = [];
const NO_ENGINES: readonly AnyMount[] = [];

/** The pages that have no entry in the navigation. The same array until something changes. */
function useSubpageChoices(): readonly Choice[] {
  const navigate = useNavigate();
  const mayReview = useMayUse(WHO, OF, REMOVE);
  const mayListRotations = useMayListRotations();
  return useMemo(() => {
    const review = { group: 'Go to', name: 'Access review', run: () => navigate({ to: '/access' }) };
    const rotations = { group: 'Go to', name: 'Secret rotations', run: () => navigate({ to: '/rotations' }) };
    return [...(mayReview ? [review] : []), ...(mayListRotations ? [rotations] : [])];
  }, [mayReview, mayListRotations, navigate]);
}

/** All that the session may find or do from the palette. The same array until something changes: it may be long. */
export function useChoices(lock: () => void, query: string, found: readonly string[]): readonly Choice[] {
  const navigate = useNavigate();
  const screens = useScreens();
  const { data: mounts = [] } = useMounts();
  const { data: engines = NO_ENGINES } = useAllMounts();
  const { store } = useOpenStore(mounts.filter(({ type }) => type === 'kv'));
  const { listed } = useListed(store);
  const { may } = useCapabilities([POLICIES]);
  const { data: policies = NONE } = usePolicyNames(may(POLICIES, 'list'));
  const tools = useTools();
  const subpages = useSubpageChoices();
  const identities = useIdentityChoices(query);
  return useMemo(() => {
    const here = listed.map(({ path }) => (store?.path ?? '') + path);
    const known = new Set(here);
    const secrets = [...here, ...found.filter((path) => !known.has(path))];
    return [
      ...screens.map(({ to, name }) => ({ group: 'Go to', name, run: () => navigate({ to }) })),
      ...subpages,
      { group: 'Actions', name: 'Lock', note: 'sign out, log out', run: lock },
      ...(tools ?? []).map(({ id, name, note }) => ({
        group: 'Actions',
        name,
        note,
        run: () => navigate({ to: '/tools', search: { tool: id } }),
      })),
      {
        group: 'Go to',
        name: 'Account',
        note: 'your token, password and MFA',
        run: () => navigate({ to: '/account' }),
      },
      { group: 'Actions', name: 'Use dark theme', run: () => chooseScheme('dark') },
      { group: 'Actions', name: 'Use light theme', run: () => chooseScheme('light') },
      { group: 'Actions', name: 'Copy the URL of this page', run: () => copy(location.href, 'the URL') },
      ...secrets.map((path) => ({
        group: 'Secrets',
        name: path,
        run: () => navigate({ to: '/secret/$', params: { _splat: path } }),
      })),
      ...policies.map((name) => ({
        group: 'Policies',
        name,
        run: () => navigate({ to: '/policies/$', params: { _splat: name } }),
      })),
      ...identities,
      ...engines.map(({ path }) => ({
        group: 'Engines and auth methods',
        name: path,
        run: () => navigate({ to: '/engine/$', params: { _splat: path } }),
      })),
    ];
  }, [screens, tools, subpages, identities, listed, found, policies, engines, store, lock, navigate]);
}
