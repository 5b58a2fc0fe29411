import { useState } from 'react';
import type { ReactElement } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { sentenceOf } from '../../api/api-error.ts';
import { ask } from '../../api/ask.ts';
import type { SealStatus } from '../../session/cluster.ts';
import { count } from '../../words/time.ts';
import { Gate } from './gate.tsx';

/** Takes one share after the other, until the node opens. */
export function Unseal({ status }: { readonly status: SealStatus }): ReactElement {
  const queries = useQueryClient();
  const [share, setShare] = useState('');
  const [failure, setFailure] = useState('');
  const left = status.t - status.progress;
  const give = async (): Promise<void> => {
    const key = share.trim();
    setShare('');
    setFailure('');
    try {
      queries.setQueryData(['seal'], await ask('POST sys/unseal', { key }));
      await queries.invalidateQueries();
    } catch (error) {
      setFailure(`The key share was rejected. ${sentenceOf(error)}`);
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
          Unseal key share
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
        {failure !== '' && (
          <p className="refused" role="alert">
            {failure}
          </p>
        )}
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
