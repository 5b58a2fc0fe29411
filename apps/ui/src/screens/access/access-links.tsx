import type { ReactElement } from 'react';
import { Link } from '@tanstack/react-router';
import { OF, REMOVE, WHO, useMayUse } from './access-api.ts';

export const ReviewLink = (): ReactElement | false =>
  useMayUse(WHO, OF, REMOVE) && (
    <Link className="button" to="/access">
      Access review
    </Link>
  );

export const RemoveLink = ({ name }: { readonly name: string }): ReactElement | false =>
  useMayUse(REMOVE) && (
    <Link className="button" to="/access/remove" search={{ name }}>
      Remove access
    </Link>
  );
