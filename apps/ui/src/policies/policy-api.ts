import type { UseQueryResult } from '@tanstack/react-query';
import { useQuery } from '@tanstack/react-query';
import { ApiError, detailOf } from '../api/api-error.ts';
import { ask, askData, askNames } from '../api/ask.ts';
import type { CallOptions } from '../api/call.ts';
import { useMayTry } from '../api/capabilities.ts';
import { ifMatch } from '../api/preconditions.ts';
import { useSettled } from '../parts/use-settled.ts';
import type { Data } from '@coffer/api-types';

export const policyPath = (name: string): string => `sys/policies/acl/${name}`;

/** The path of the preview, which a policy grants separately. */
export const trialPath = (name: string): string => `sys/policies/trial/acl/${name}`;

type Stored = Data<'GET sys/policies/acl/{name}'>;

export type Policy = Pick<Stored, 'name' | 'policy' | 'version'> &
  Partial<Stored> & { readonly etag?: string | undefined };

export type Change = Trial['changes'][number];

/** `sys/policies/trial/acl/NAME`: what a change would do. */
export type Trial = Data<'POST sys/policies/trial/acl/{name}'>;

/** @param enabled false: the session may not list them */
export const usePolicyNames = (enabled = true): UseQueryResult<readonly string[]> =>
  useQuery({
    queryKey: ['policies'],
    enabled,
    queryFn: ({ signal }) => askNames('LIST sys/policies/acl', {}, { signal }),
  });

/** @throws ApiError */
export async function readPolicy(name: string, options: Pick<CallOptions, 'signal' | 'isReusable'>): Promise<Policy> {
  let etag: string | undefined;
  const onEtag = (received: string | undefined): void => void (etag = received);
  const stored = await askData('GET sys/policies/acl/{name}', { name }, { ...options, onEtag });
  return { ...stored, etag };
}

/** @param isThere false: there is nothing to read */
export const usePolicy = (name: string, isThere: boolean): UseQueryResult<Policy> =>
  useQuery({
    queryKey: ['policy', name],
    enabled: isThere,
    queryFn: ({ signal }) => readPolicy(name, { signal }),
    // An editor must not begin with a cached text.
    gcTime: 0,
  });

/** Tries a text, once its writer pauses: the server looks at all sessions for it. Nothing is written. */
export function useTrial(name: string, text: string, isOn: boolean): UseQueryResult<Trial> {
  const asked = { name: useSettled(name), policy: useSettled(text) };
  const mayTry = useMayTry(trialPath(asked.name), 'update');
  return useQuery({
    queryKey: ['trial', asked],
    enabled: isOn && mayTry === true && name !== '' && asked.name === name && asked.policy === text,
    retry: false,
    // An earlier result may compare with a text that has been replaced since.
    gcTime: 0,
    queryFn: ({ signal }) => askData('POST sys/policies/trial/acl/{name}', asked, { signal }),
  });
}

const conditionOf = ({ etag }: Policy): Pick<CallOptions, 'headers'> =>
  etag === undefined ? {} : { headers: ifMatch(etag) };

/** Changes only the text, as the preview assumes. @param saved has version -1 for a new policy @throws ApiError */
export async function savePolicy(name: string, policy: string, saved: Policy): Promise<void> {
  // A policy that is deleted and created again repeats its versions, so `cas` alone would not notice that.
  await ask('POST sys/policies/acl/{name}', { name, policy, cas: saved.version }, conditionOf(saved));
}

/** @throws ApiError */
export async function deletePolicy(saved: Policy): Promise<void> {
  try {
    await ask('DELETE sys/policies/acl/{name}', { name: saved.name }, conditionOf(saved));
  } catch (error) {
    if (!detailOf(error, 'cas-mismatch')) throw error;
    throw new ApiError(409, 'Somebody else changed this policy. Discard any unsaved changes to see it, and try again');
  }
}
