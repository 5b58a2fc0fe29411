import { useState } from 'react';
import type { ReactElement, ReactNode } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { readServer, sendSnapshot, verifyAuditLog, verifyServer } from '../../import/import-job.ts';
import type { ImportJob, OldServer } from '../../import/import-job.ts';
import { ChoiceBar } from '../../parts/choice-bar.tsx';
import { FormFailure } from '../../parts/form-failure.tsx';
import { useAction } from '../../parts/use-action.ts';

const KINDS = ['Snapshot', 'Running server'] as const;
const CHECKS = ['Compare servers', 'Audit log'] as const;

interface SourceFormProps {
  /** There was one before. */
  readonly isAgain: boolean;
  readonly begun: () => void;
}

/** Starts a job, and gives the message for one that did not start. */
function useBegin(begun: () => void): readonly [FormProps['begin'], ReactElement] {
  const queries = useQueryClient();
  const { run, failure } = useAction();
  const act = async (work: () => Promise<unknown>): Promise<void> => {
    begun();
    // The progress and the result appear at the top.
    window.scrollTo(0, 0);
    // The job is under way while its file is sent, so the page shows it before the write ends.
    const look = (): Promise<void> => queries.refetchQueries({ queryKey: ['import-job'] });
    try {
      await Promise.all([work(), look()]);
    } catch (error) {
      await look();
      // The head of the page says what the node found in the source.
      if (queries.getQueryData<ImportJob>(['import-job'])?.state !== 'failed') throw error;
    }
  };
  const begin: FormProps['begin'] = (work) => run({ act: () => act(work), failed: 'The import did not start.' });
  const message = <FormFailure {...failure} />;
  return [begin, message];
}

/** Asks where the data is. */
export function SourceForm({ isAgain, begun }: SourceFormProps): ReactElement {
  const [kind, setKind] = useState<(typeof KINDS)[number]>('Snapshot');
  const [begin, failure] = useBegin(begun);
  return (
    <section className="import-source">
      <h2>{isAgain ? 'Start another import' : 'Choose the source'}</h2>
      <ChoiceBar label="Source" choices={KINDS} chosen={kind} choose={setKind} />
      {kind === 'Snapshot' ? (
        <FileForm begin={begin} send={sendSnapshot} label="Raft snapshot" action="Read the snapshot">
          On the source server: <code>vault operator raft snapshot save vault.snap</code>
        </FileForm>
      ) : (
        <ServerForm begin={begin} send={readServer} action="Read the server">
          For servers without Raft, or with auto-unseal. Set <code>raw_storage_endpoint = true</code> there, and restart
          it.
        </ServerForm>
      )}
      {failure}
    </section>
  );
}

/** Asks what to verify. It is closed at first: there is nothing to verify before an import. */
export function VerifyForm({ begun }: Pick<SourceFormProps, 'begun'>): ReactElement {
  const [kind, setKind] = useState<(typeof CHECKS)[number]>();
  const [begin, failure] = useBegin(begun);
  return (
    <section className="import-source">
      <h2>Verify an import</h2>
      {kind === undefined ? (
        <p>
          <button type="button" className="button" onClick={() => setKind(CHECKS[0])}>
            Verify…
          </button>
        </p>
      ) : (
        <ChoiceBar label="Check" choices={CHECKS} chosen={kind} choose={setKind} />
      )}
      {kind === 'Compare servers' && (
        <ServerForm begin={begin} send={verifyServer} action="Compare">
          Compares both servers object by object. It changes neither, and shows no secret.
        </ServerForm>
      )}
      {kind === 'Audit log' && (
        <FileForm begin={begin} send={verifyAuditLog} label="Audit log of Vault" action="Evaluate">
          Lists the recorded requests that Coffer would handle differently. None is executed.
        </FileForm>
      )}
      {failure}
    </section>
  );
}

interface FormProps<T = unknown> {
  readonly send: (input: T) => Promise<void>;
  readonly action: string;
  /** The hint. */
  readonly children: ReactNode;
  readonly begin: (work: () => Promise<unknown>) => void;
}

function FileForm({
  begin,
  send,
  label,
  action,
  children,
}: FormProps<Blob> & { readonly label: string }): ReactElement {
  const [file, setFile] = useState<File>();
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        if (file) begin(() => send(file));
      }}
    >
      <p className="hint">{children}</p>
      <label className="field">
        {label}
        <input type="file" required onChange={({ target }) => setFile(target.files?.[0])} />
      </label>
      <p>
        <button className="button primary">{action}</button>
      </p>
    </form>
  );
}

function ServerForm({ begin, send, action, children }: FormProps<OldServer>): ReactElement {
  const [address, setAddress] = useState('');
  const [token, setToken] = useState('');
  const [caCert, setCaCert] = useState('');
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        setToken('');
        begin(() => send({ address: address.trim(), token: token.trim(), caCert: caCert.trim() }));
      }}
    >
      <p className="hint">{children}</p>
      <label className="field">
        Address
        <input
          type="url"
          required
          spellCheck={false}
          placeholder="https://old.example.com:8200"
          value={address}
          onChange={(event) => setAddress(event.target.value)}
        />
      </label>
      <label className="field">
        Root token of that server
        <input
          type="password"
          autoComplete="off"
          required
          value={token}
          onChange={(event) => setToken(event.target.value)}
        />
      </label>
      <label className="field">
        CA certificate, if this node does not already trust it
        <textarea
          spellCheck={false}
          placeholder="-----BEGIN CERTIFICATE-----"
          value={caCert}
          onChange={(event) => setCaCert(event.target.value)}
        />
      </label>
      <p>
        <button className="button primary">{action}</button>
      </p>
    </form>
  );
}
