import { useEffect } from 'react';
import type { ReactElement, ReactNode } from 'react';
import type { Copies } from '../api/copies.ts';
import { namespace } from '../api/namespace.ts';
import { CopyAsFolded } from './copy-as.tsx';

interface PageHeadProps {
  readonly title: string;
  readonly children?: ReactNode;
  /** Stands across from the title. */
  readonly action?: ReactNode;
  /** The request behind the screen, for other tools. */
  readonly copies?: Copies | undefined;
}

/** The one heading of a screen, which also names the browser's tab. */
export function PageHead({ title, children, action, copies }: PageHeadProps): ReactElement {
  useEffect(() => {
    document.title = [title, namespace(), 'Coffer'].filter(Boolean).join(' · ');
  }, [title]);
  return (
    <>
      <div className="head">
        <div>
          <h1>{title}</h1>
          {children}
        </div>
        {action}
      </div>
      {copies && <CopyAsFolded forms={copies} />}
    </>
  );
}
