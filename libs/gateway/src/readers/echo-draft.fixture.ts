import type { Draftable } from '@coffer/sdk';

/** Stores what was sent, and answers with it. */
export const draft: Draftable<{ readonly name: string }> = {
  module: import.meta.url,
  reads: () => [],
  handler: (_, { name }, { view, request }) => {
    view.putJson(name, request.data);
    view.delete(`${name}/old`);
    return { data: request.data };
  },
};
