import { useState } from 'react';
import type { ReactElement } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { ask } from '../../api/ask.ts';
import { fieldError } from '../../parts/field-error.ts';
import { FormFailure } from '../../parts/form-failure.tsx';
import type { SealStatus } from '../../session/cluster.ts';
import { count } from '../../words/time.ts';
import { Gate } from './gate.tsx';

const LABEL = 'Unseal key share';

/** As in Vault, a repeated share gets no error: the same attempt, named by its nonce, just makes no progress. */
const wasIgnored = (before: SealStatus, after: SealStatus): boolean =>
  after.sealed && after.progress > 0 && after.nonce === before.nonce && after.progress === before.progress;

/** Takes one share after the other, until the node opens. */
export function Unseal({ status }: { readonly status: SealStatus }): ReactElement {
  const queries = useQueryClient();
  const [share, setShare] = useState('');
  const [error, setError] = useState<unknown>();
  const left = status.t - status.progress;
  const give = async (): Promise<void> => {
    const key = share.trim();
    setShare('');
    setError(undefined);
    try {
      // The status on the page may be seconds old, and other key holders may be at work.
      const before = await ask('GET sys/seal-status');
      const after = await ask('POST sys/unseal', { key });
      queries.setQueryData(['seal'], after);
      if (wasIgnored(before, after)) setError(fieldError(LABEL, 'it was already submitted. Enter a different share'));
      await queries.invalidateQueries();
    } catch (thrown) {
      setError(thrown);
      await queries.invalidateQueries({ queryKey: ['seal'] });
    }
  };
  return (
    <Gate
      title={`${location.hostname} is sealed`}
      opened={status.progress}
      frames={Math.max(1, status.t)}
      foot={`Version ${status.version}`}
    >
      <p>
        {count(left, 'more share')} of {status.n} {left === 1 ? 'is' : 'are'} needed to unseal this node. Until then it
        cannot read its data.
      </p>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          void give();
        }}
      >
        <label className="field">
          {LABEL}
          <input
            type="password"
            autoComplete="off"
            spellCheck={false}
            required
            value={share}
            onChange={(event) => setShare(event.target.value)}
          />
        </label>
        <p className="hint">
          The share is sent only to this node and is never stored. If the node restarts, unseal progress is reset.
        </p>
        <FormFailure what="The key share was rejected." error={error} />
        <button className="button primary big">Unseal</button>
      </form>
      <table className="shares">
        <caption>Unseal progress</caption>
        <tbody>
          {Array.from({ length: status.t }, (_, at) => (
            <tr key={at}>
              <td className="n">{at + 1}</td>
              <td>{at < status.progress ? 'submitted' : 'pending'}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </Gate>
  );
}
