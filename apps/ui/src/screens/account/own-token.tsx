import { use, useState } from 'react';
import type { ReactElement } from 'react';
import { sentenceOf } from '../../api/api-error.ts';
import { ask } from '../../api/ask.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import { ActionButton } from '../../parts/action-button.tsx';
import { Question } from '../../parts/question.tsx';
import { Wait } from '../../parts/wait.tsx';
import { useDependents } from '../../session/dependents.ts';
import { LockContext } from '../../session/lock-context.ts';
import type { Session } from '../../session/session.ts';
import { lasts, moment } from '../../words/time.ts';
import { Facts, Table } from '../admin/table.tsx';

const RENEW = 'auth/token/renew-self';
const REVOKE = 'auth/token/revoke-self';

const expiryOf = (time: string | null): string => (time === null ? 'Never' : moment(Date.parse(time)));

export function OwnToken({ session }: { readonly session: Session }): ReactElement {
  const { may } = useCapabilities([RENEW, REVOKE]);
  const [isRevoking, setRevoking] = useState(false);
  return (
    <section>
      <h2>Token</h2>
      {session.path === '' ? (
        <p className="read">Your policies do not let this token look itself up.</p>
      ) : (
        <Facts
          facts={{
            Name: session.client_name ?? session.display_name,
            'Created by': <code>{session.path}</code>,
            Policies: [...new Set([...session.policies, ...(session.identity_policies ?? [])])].join(', '),
            Expires: expiryOf(session.expire_time),
          }}
        />
      )}
      <p className="read">
        Lock ends this browser&apos;s access, and leaves the credentials that you generated valid. Revoking the token
        ends them too.
      </p>
      <p className="row">
        {session.renewable && may(RENEW, 'update') && (
          <ActionButton
            verb="Renew token"
            of="your token"
            label="Renew token"
            className="button"
            act={() => ask('POST auth/token/renew-self')}
            done={(response) =>
              response
                ? `Renewed. The token expires in ${lasts(response.auth.lease_duration)}.`
                : 'The TTL is unchanged.'
            }
            failed="Not renewed."
          />
        )}
        {may(REVOKE, 'update') && (
          <button type="button" className="button danger" onClick={() => setRevoking(true)}>
            Revoke token…
          </button>
        )}
      </p>
      {isRevoking && <Revoke isBatch={session.type === 'batch'} close={() => setRevoking(false)} />}
    </section>
  );
}

function Revoke({ isBatch, close }: { readonly isBatch: boolean; readonly close: () => void }): ReactElement {
  const lock = use(LockContext);
  const { data, error, isPending } = useDependents();
  const revoke = async (): Promise<void> => {
    await ask('POST auth/token/revoke-self', { batch: isBatch });
    lock?.();
  };
  return (
    <Question title="Revoke your token?" action="Revoke" takesAway isReady={!isPending} act={revoke} close={close}>
      <p>
        The token stops working everywhere, and you are signed out.{' '}
        {isBatch
          ? 'Its leases are revoked too; those of a batch token cannot be listed.'
          : 'Its cubbyhole is deleted, and any child batch tokens stop working.'}
      </p>
      {isPending && <Wait />}
      {error && <p>Its leases and child tokens are revoked too, but could not be listed. {sentenceOf(error)}</p>}
      {data && !isBatch && (
        <Table
          rows={data.dependents}
          keyOf={(_, index) => String(index)}
          columns={[
            { title: 'Also revoked', cell: ({ type, name }) => `${type === 'lease' ? 'Lease' : 'Token'} ${name}` },
            { title: 'Expires', cell: ({ expire_time: time }) => expiryOf(time) },
          ]}
          empty="It has no leases or child service tokens."
        />
      )}
      {data?.truncated && <p>These are the first {data.dependents.length}. The others are revoked too.</p>}
    </Question>
  );
}
