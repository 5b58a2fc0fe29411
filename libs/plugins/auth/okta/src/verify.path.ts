import { definePath, field } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import type { Okta } from './okta.ts';

export const verifyPath = definePath('verify/:nonce+', {
  fields: { nonce: field.name('The nonce of a login that waits for a push notification.') },
  help: { synopsis: 'Returns the number to pick in Okta Verify while a login waits for it.' },
  unauthenticated: true,
  read: {
    summary: 'Read the number of a push challenge',
    // The login waits there, and the number is in its memory.
    runs: 'active',
    handler: (okta: Okta, { nonce }): Response | undefined => {
      const number = okta.correctAnswer(nonce);
      return number === undefined ? undefined : { data: { correct_answer: number } };
    },
  },
});
