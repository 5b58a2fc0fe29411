import { useState } from 'react';
import type { ReactElement } from 'react';
import { ChoiceBar } from '../../../parts/choice-bar.tsx';
import { TotpSecret } from '../../../parts/totp-secret.tsx';
import { MakeForm } from '../make-form.tsx';

const WAYS = ['Generate for a user', 'Import from another service'] as const;
type Way = (typeof WAYS)[number];

/** A key that was just made, as its user needs it: the server tells it once. */
interface MadeKey {
  readonly name: string;
  readonly url: string;
  readonly barcode?: string;
}

interface NewKeyProps {
  readonly mount: string;
  readonly done: (name: string) => void;
}

/** Makes a key for somebody's authenticator, or takes the place of one. */
export function NewKey({ mount, done }: NewKeyProps): ReactElement {
  const [way, setWay] = useState<Way>(WAYS[0]);
  const [made, setMade] = useState<MadeKey>();
  if (made)
    return (
      <>
        <h2>{made.name}</h2>
        <p className="read">
          The key is shown only until you leave this page. The user scans the QR code or types the key.
        </p>
        <div className="form">
          <TotpSecret url={made.url} barcode={made.barcode} />
          <p className="row">
            <button type="button" className="button" onClick={() => done(made.name)}>
              Done
            </button>
          </p>
        </div>
      </>
    );
  const isOurs = way === WAYS[0];
  return (
    <>
      <ChoiceBar label="Key source" choices={WAYS} chosen={way} choose={setWay} />
      <MakeForm
        key={way}
        mount={mount}
        template="keys/{name}"
        kind="key"
        ask={isOurs ? ['issuer', 'account_name', 'digits', 'period'] : ['url', 'key', 'issuer', 'account_name']}
        also={{ generate: isOurs }}
        done={(name, answer) =>
          isOurs && answer ? setMade({ name, ...(answer as Omit<MadeKey, 'name'>) }) : done(name)
        }
      />
    </>
  );
}
