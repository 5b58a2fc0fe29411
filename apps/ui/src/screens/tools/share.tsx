import { useState } from 'react';
import type { ReactElement, ReactNode } from 'react';
import { ActForm } from '../../parts/act-form.tsx';
import { LongText } from '../../parts/long-text.tsx';
import { say } from '../../parts/said.tsx';
import { Well } from '../../parts/well.tsx';
import type { Values } from '../../secrets/store.ts';
import { moment } from '../../words/time.ts';
import { SelectField } from '../identity/fields.tsx';
import { createLink, lookUpWrapping, unwrap } from './wrapping.ts';
import type { OneTimeLink } from './wrapping.ts';

const TTLS = [
  ['10m', '10 minutes'],
  ['1h', '1 hour'],
  ['24h', '1 day'],
  ['168h', '7 days'],
] as const;

interface ShareFormProps {
  readonly isReady: boolean;
  readonly read: () => Values | Promise<Values>;
  readonly shared?: () => void;
  /** The inputs that choose the values. */
  readonly children: ReactNode;
}

/** Creates a one-time link, and shows it. */
export function ShareForm({ isReady, read, shared, children }: ShareFormProps): ReactElement {
  const [ttl, setTtl] = useState('1h');
  const [link, setLink] = useState<OneTimeLink>();
  if (link) return <CreatedLink link={link} close={() => setLink(undefined)} />;
  const create = async (): Promise<void> => {
    setLink(await createLink(await read(), ttl));
    shared?.();
  };
  return (
    <ActForm action="Create link" isReady={isReady} act={create}>
      {children}
      <SelectField label="Expires after" options={TTLS} value={ttl} set={setTtl} />
    </ActForm>
  );
}

const focus = (element: HTMLElement | null): void => element?.focus();

function CreatedLink({ link, close }: { readonly link: OneTimeLink; readonly close: () => void }): ReactElement {
  // Unwrapping needs no capability, unlike revoking by accessor.
  const revoke = async (): Promise<void> => {
    await lookUpWrapping(link.token);
    await unwrap(link.token);
    say('Revoked the link. Nobody had opened it.');
    close();
  };
  return (
    <ActForm action="Revoke link" act={revoke}>
      <p ref={focus} tabIndex={-1}>
        Anybody with this link can open it once, without signing in, until {moment(link.expiresMs)}. Copy it now: it is
        not shown again.{' '}
        <button type="button" className="link" onClick={close}>
          Create another
        </button>
      </p>
      <Well label="the link" read={() => Promise.resolve(link.url)} />
    </ActForm>
  );
}

/** Shares a text that is not stored as a secret. */
export function ShareText(): ReactElement {
  const [text, setText] = useState('');
  return (
    <ShareForm isReady={text !== ''} read={() => ({ text })} shared={() => setText('')}>
      <LongText
        label="Text to share"
        hint="The link opens once. To share a stored secret, choose Share on its page."
        value={text}
        type={setText}
      />
    </ShareForm>
  );
}
