import type { ReactElement } from 'react';
import { Link } from '@tanstack/react-router';
import { copy } from '../../parts/copy.ts';
import { OF, useMayUse } from '../access/access-api.ts';
import { isLogged, isOwn, sharedUrl } from './explained.ts';
import type { Asked, Explained } from './explained.ts';

export const OwnTokenLink = ({ asked: { path, operation } }: { readonly asked: Asked }): ReactElement => (
  <Link to="/why" search={{ path, operation }}>
    Use your own token
  </Link>
);

interface WhoseProps {
  readonly asked: Asked;
  readonly explained: Explained;
  /** Empty if the session may not look itself up. */
  readonly ownName: string;
}

/** Says whose access a verdict is about, in the server's words, and leads to the related questions. */
export function Whose({ asked, explained: { subject, allowed }, ownName }: WhoseProps): ReactElement {
  const mayReview = useMayUse(OF);
  const { path, operation, name } = asked;
  const holder = isLogged(asked) ? name : '';
  const share = (): void => void copy(sharedUrl(asked, ownName), 'the link');
  return (
    <p className="whose">
      <b>{holder === '' ? `For ${subject}.` : `For ${holder}, who used ${subject}.`}</b>
      {holder !== '' && mayReview && (
        <Link to="/why" search={{ path, operation, name }}>
          Explain their present access
        </Link>
      )}
      {!isOwn(asked) && <OwnTokenLink asked={asked} />}
      {isOwn(asked) && !allowed && ownName !== '' && (
        <button type="button" className="link" onClick={share}>
          Copy a link for an administrator
        </button>
      )}
    </p>
  );
}
