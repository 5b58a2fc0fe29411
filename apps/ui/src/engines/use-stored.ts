import { useId } from 'react';
import { useQuery } from '@tanstack/react-query';
import type { UseQueryResult } from '@tanstack/react-query';
import type { ObjectKind } from './layouts/object-kind.ts';
import { readStored } from './stored-object.ts';
import type { StoredObject } from './stored-object.ts';

/** Reads an object anew for each component, so that no form starts from a cached copy. */
export function useStored(path: string, kind: ObjectKind, enabled = true): UseQueryResult<StoredObject> {
  const reader = useId();
  return useQuery({ queryKey: ['stored', path, reader], queryFn: () => readStored(path, kind), enabled, gcTime: 0 });
}
