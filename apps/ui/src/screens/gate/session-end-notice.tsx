import type { ReactElement } from 'react';
import { endReason } from '../../api/session-end.ts';
import { IDLE_MS_MAX, SESSION_MS_MAX } from '../../session/auto-lock.ts';
import { lasts } from '../../words/time.ts';

/** By the server's reason. */
const EXPLANATIONS: Readonly<Record<string, string>> = {
  expired: `A session lasts ${lasts(SESSION_MS_MAX / 1000)} at most, or ${lasts(IDLE_MS_MAX / 1000)} without activity.`,
  revoked: 'Its token was revoked or has expired.',
  disabled: 'The account was disabled or deleted. Ask an administrator.',
  address: 'Its token is not valid from your current network address.',
};

/** Says why the user has to sign in again, unless they ended the session themselves. */
export function SessionEndNotice(): ReactElement | null {
  const reason = endReason();
  if (reason === null) return null;
  return (
    <p className="trouble" role="status">
      <b>Your session has ended.</b> {EXPLANATIONS[reason]}
    </p>
  );
}
