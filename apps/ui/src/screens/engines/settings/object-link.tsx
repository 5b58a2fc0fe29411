import type { ReactElement } from 'react';
import { Link } from '@tanstack/react-router';

interface ObjectLinkProps {
  readonly mount: string;
  readonly folder: string;
  readonly name: string;
  readonly mayRead: boolean;
}

/** The name of an object, as a link to its page if the token may read it. */
export const ObjectLink = ({ mount, folder, name, mayRead }: ObjectLinkProps): ReactElement =>
  mayRead ? (
    <Link to="/configure/$" params={{ _splat: mount }} search={{ kind: folder, name }}>
      {name}
    </Link>
  ) : (
    <>{name}</>
  );
