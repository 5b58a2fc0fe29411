import { definePath } from './define-path.ts';

describe('a path with a draft', () => {
  const draft = { module: import.meta.url, reads: () => [], handler: () => undefined };
  const write = { summary: 'Write', onlyStores: true, handler: draft.handler, draft } as const;
  const define = (more: object) => () => definePath('a', { fields: {}, help: { synopsis: 'A.' }, ...more });

  it('has it in an update that only stores, with the same handler and a body of JSON', () => {
    expect(define({ update: write })).not.toThrow();
    for (const wrong of [
      { patch: write },
      { update: { ...write, onlyStores: undefined } },
      { update: { ...write, handler: () => undefined } },
      { update: write, rawBody: true },
    ])
      expect(define(wrong)).toThrow('the draft of a');
  });
});
