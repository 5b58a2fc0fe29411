import { useState } from 'react';
import type { ReactElement } from 'react';
import { FormFailure } from '../../parts/form-failure.tsx';
import type { KeyWishes } from '../../session/founding.ts';

const SHARES_MAX = 255;

interface FoundingFormProps {
  readonly isRecovery: boolean;
  readonly isBusy: boolean;
  /** Why the last attempt failed. */
  readonly error: unknown;
  readonly begin: (wishes: KeyWishes) => Promise<void>;
}

/** Among how many people the key is divided, and by which keys of theirs the shares are encrypted. */
export function FoundingForm({ isRecovery, isBusy, error, begin }: FoundingFormProps): ReactElement {
  const [shares, setShares] = useState(5);
  const [threshold, setThreshold] = useState(3);
  const [isEncrypted, setEncrypted] = useState(false);
  const [pgpKeys, setPgpKeys] = useState<readonly string[]>([]);
  const [rootTokenPgpKey, setRootTokenPgpKey] = useState('');
  const kind = isRecovery ? 'recovery keys' : 'key shares';
  const places = Array.from({ length: Math.min(SHARES_MAX, shares || 0) }, (_, at) => at);
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        const wishes = isEncrypted
          ? { pgpKeys: places.map((at) => pgpKeys[at]?.trim() ?? ''), rootTokenPgpKey: rootTokenPgpKey.trim() }
          : { pgpKeys: [], rootTokenPgpKey: '' };
        void begin({ shares, threshold, ...wishes });
      }}
    >
      <NumberField label={`Number of ${kind}`} min={1} value={shares} choose={setShares} />
      <NumberField
        label={isRecovery ? 'Recovery key threshold' : 'Key threshold'}
        min={shares > 1 ? 2 : 1}
        max={shares}
        value={threshold}
        choose={setThreshold}
      />
      <p className="hint">
        {isRecovery
          ? 'This node uses auto-unseal. Recovery keys are for emergencies, such as generating a root token: give each to a different person.'
          : 'Give each share to a different person. After a restart, a node stays sealed until it receives the threshold number of shares.'}
      </p>
      <label className="check">
        <input type="checkbox" checked={isEncrypted} onChange={(event) => setEncrypted(event.target.checked)} />
        Encrypt them with PGP keys
      </label>
      {isEncrypted &&
        places.map((at) => (
          <PgpField
            key={at}
            label={`PGP public key for ${isRecovery ? 'recovery key' : 'share'} ${String(at + 1)}`}
            value={pgpKeys[at] ?? ''}
            type={(text) => setPgpKeys(places.map((each) => (each === at ? text : (pgpKeys[each] ?? ''))))}
            isNeeded
          />
        ))}
      {isEncrypted && (
        <PgpField
          label="PGP public key for the root token (optional)"
          value={rootTokenPgpKey}
          type={setRootTokenPgpKey}
        />
      )}
      <FormFailure what="Initialization failed." error={error} />
      <button className="button primary big" disabled={isBusy}>
        Initialize
      </button>
    </form>
  );
}

interface NumberFieldProps {
  readonly label: string;
  readonly min: number;
  readonly max?: number;
  readonly value: number;
  readonly choose: (value: number) => void;
}

const NumberField = ({ label, min, max = SHARES_MAX, value, choose }: NumberFieldProps): ReactElement => (
  <label className="field">
    {label}
    <input
      type="number"
      required
      min={min}
      max={max}
      value={Number.isNaN(value) ? '' : value}
      onChange={(event) => choose(event.target.valueAsNumber)}
    />
  </label>
);

interface PgpFieldProps {
  readonly label: string;
  readonly value: string;
  readonly type: (text: string) => void;
  readonly isNeeded?: boolean;
}

const PgpField = ({ label, value, type, isNeeded = false }: PgpFieldProps): ReactElement => (
  <label className="field">
    {label}
    <textarea
      className="pgp-key"
      spellCheck={false}
      required={isNeeded}
      placeholder="-----BEGIN PGP PUBLIC KEY BLOCK-----"
      value={value}
      onChange={(event) => type(event.target.value)}
    />
  </label>
);
