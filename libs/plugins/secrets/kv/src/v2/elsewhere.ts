import type { ResponseWith } from '@coffer/sdk';

/** The response to a request at a path that version 2 does not serve: it names the right one. */
export function elsewhere(path: string, part: string, verb: string): ResponseWith {
  return {
    status: 404,
    warnings: [
      `Invalid path for a versioned K/V secrets engine. Version 2 ${verb} use '${part}/${path}' below the mount; see the API docs for the paths of version 2.`,
    ],
  };
}
