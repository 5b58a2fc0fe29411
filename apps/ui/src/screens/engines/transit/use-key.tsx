import { useState } from 'react';
import type { ReactElement } from 'react';
import { askData } from '../../../api/ask.ts';
import { useCapabilities } from '../../../api/capabilities.ts';
import { ActForm } from '../../../parts/act-form.tsx';
import { ChoiceBar } from '../../../parts/choice-bar.tsx';
import { CopyAs } from '../../../parts/copy-as.tsx';
import { LongText } from '../../../parts/long-text.tsx';
import { Told } from '../../../parts/told.tsx';
import { Well } from '../../../parts/well.tsx';
import { fromBase64, toBase64 } from '../../../words/base64.ts';
import { FieldInput } from '../field-input.tsx';
import { copiesOfUse } from './copies-of-use.ts';
import { folderOf, usesHmac, usesOf } from './transit-key.ts';
import type { KeyUse, TransitKey } from './transit-key.ts';
import { required } from '../../../api/required.ts';

interface UseKeyProps {
  readonly mount: string;
  readonly name: string;
  /** Undefined: the session may use the key, and not read what it is. */
  readonly transitKey: TransitKey | undefined;
}

const ALL_USES: readonly KeyUse[] = ['Encrypt', 'Decrypt', 'Sign', 'Verify'];

/** Has the key encrypt, decrypt, sign or verify a text. */
export function UseKey({ mount, name, transitKey }: UseKeyProps): ReactElement | null {
  const pathOf = (use: KeyUse): string =>
    mount + (transitKey ? folderOf(use, transitKey) : `${use.toLowerCase()}/`) + name;
  const uses = transitKey ? usesOf(transitKey) : ALL_USES;
  const { may } = useCapabilities(uses.map(pathOf));
  const [wanted, setWanted] = useState<KeyUse>();
  const [context, setContext] = useState('');
  const allowed = uses.filter((use) => may(pathOf(use), 'update'));
  const use = allowed.find((each) => each === wanted) ?? allowed[0];
  if (use === undefined) return null;
  const asked = { transit: mount, name, ...(context === '' ? {} : { context: toBase64(context) }) };
  const signature = transitKey && usesHmac(transitKey) ? 'hmac' : 'signature';
  const [Work, label] = [WORKS[use], `Operation with ${name}`];
  return (
    <>
      <p className="uses">
        <ChoiceBar label={label} choices={allowed} chosen={use} choose={setWanted} />
      </p>
      {transitKey?.derived !== false && (
        <div className="form">
          <FieldInput
            field={{
              name: 'Context',
              schema: { description: 'Use the same context for both operations.' },
              isRequired: transitKey !== undefined,
            }}
            value={context}
            type={setContext}
          />
        </div>
      )}
      <Work key={use} asked={asked} signature={signature} />
      <CopyAs forms={copiesOfUse(pathOf(use), use, signature, asked.context)} />
    </>
  );
}

interface WorkProps {
  /** What a signature is called in the API: keys that only make HMACs have no other. */
  readonly signature: 'signature' | 'hmac';
  /** The key, and the context that it is used in. */
  readonly asked: { readonly transit: string; readonly name: string; readonly context?: string };
}

function Encrypt({ asked }: WorkProps): ReactElement {
  const [text, setText] = useState('');
  const [ciphertext, setCiphertext] = useState('');
  const encrypt = async (): Promise<void> => {
    const told = await askData('POST {transit}/encrypt/{name}', { ...asked, plaintext: toBase64(text) });
    setCiphertext(required(told, 'ciphertext'));
    // It is a secret, and has become something that is none.
    setText('');
  };
  return (
    <>
      <ActForm action="Encrypt" isReady={text !== ''} act={encrypt}>
        <LongText label="Plaintext" value={text} type={setText} />
      </ActForm>
      {ciphertext !== '' && <Told label="Ciphertext" text={ciphertext} />}
    </>
  );
}

function Decrypt({ asked }: WorkProps): ReactElement {
  const [ciphertext, setCiphertext] = useState('');
  const decrypt = async (): Promise<string> => {
    const decrypted = await askData('POST {transit}/decrypt/{name}', {
      ...asked,
      ciphertext: ciphertext.trim(),
    });
    const plaintext = required(decrypted, 'plaintext');
    // Bytes that are no text are shown as the API tells them.
    return fromBase64(plaintext) ?? plaintext;
  };
  return (
    <div className="form">
      <LongText label="Ciphertext" value={ciphertext} type={setCiphertext} hint="Starts with vault:v." />
      {ciphertext.trim() !== '' && <Well key={ciphertext} label="the plaintext" read={decrypt} />}
    </div>
  );
}

function Sign({ asked, signature: kind }: WorkProps): ReactElement {
  const [text, setText] = useState('');
  const [signature, setSignature] = useState('');
  const sign = async (): Promise<void> => {
    const input = toBase64(text);
    if (kind === 'hmac')
      setSignature(required(await askData('POST {transit}/hmac/{name}', { ...asked, input }), 'hmac'));
    else setSignature(required(await askData('POST {transit}/sign/{name}', { ...asked, input }), 'signature'));
  };
  return (
    <>
      <ActForm action="Sign" act={sign}>
        <LongText
          label="Input"
          value={text}
          type={(typed) => {
            setText(typed);
            setSignature('');
          }}
        />
      </ActForm>
      {signature !== '' && <Told label="Signature" text={signature} />}
    </>
  );
}

function Verify({ asked, signature: kind }: WorkProps): ReactElement {
  const [text, setText] = useState('');
  const [signature, setSignature] = useState('');
  const [isRight, setRight] = useState<boolean>();
  const verify = async (): Promise<void> => {
    setRight(undefined);
    const told = await askData('POST {transit}/verify/{name}', {
      ...asked,
      input: toBase64(text),
      ...(kind === 'hmac' ? { hmac: signature.trim() } : { signature: signature.trim() }),
    });
    setRight(told.valid);
  };
  const typing =
    (type: (typed: string) => void) =>
    (typed: string): void => {
      type(typed);
      setRight(undefined);
    };
  return (
    <ActForm action="Verify" isReady={signature.trim() !== ''} act={verify}>
      <LongText label="Input" value={text} type={typing(setText)} />
      <LongText label="Signature" value={signature} type={typing(setSignature)} hint="Starts with vault:v." />
      <p role="status" className={isRight === false ? 'bad' : 'strong'}>
        {isRight !== undefined &&
          (isRight ? 'The signature is valid for this input.' : 'The signature is invalid for this input.')}
      </p>
    </ActForm>
  );
}

const WORKS = { Encrypt, Decrypt, Sign, Verify } as const;
