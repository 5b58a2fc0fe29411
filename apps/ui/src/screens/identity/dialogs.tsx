import { createContext, useContext, useState } from 'react';
import type { ComponentProps, ReactElement, ReactNode } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { Question } from '../../parts/question.tsx';
import { say } from '../../parts/said.tsx';

const Show = createContext<(dialog?: ReactElement) => void>(() => {
  throw new Error('a dialog needs a DialogHost');
});

/** Holds the open dialog above the page's data, so that a refresh that removes a row cannot discard its form. */
export function DialogHost({ children }: { readonly children: ReactNode }): ReactElement {
  const [dialog, show] = useState<ReactElement>();
  return (
    <Show value={show}>
      <div className="identity">
        {children}
        {dialog}
      </div>
    </Show>
  );
}

interface OpenProps {
  readonly text: string;
  /** What the button acts on, for screen readers. */
  readonly of?: string;
  readonly className?: string;
  /** The dialog. It keeps the props that it was opened with. */
  readonly children: ReactElement;
}

/** A button that opens a dialog. */
export function Open({ text, of, className = 'button', children }: OpenProps): ReactElement {
  const show = useContext(Show);
  return (
    <button type="button" className={className} aria-label={of && `${text} ${of}`} onClick={() => show(children)}>
      {text}
    </button>
  );
}

interface DialogProps extends Omit<ComponentProps<typeof Question>, 'close'> {
  /** Announced once the page shows the change. */
  readonly done: string;
}

/** A `Question` that refreshes the page after its action, also after a failed one: that may be a conflict. */
export function Dialog({ done, act, children, ...rest }: DialogProps): ReactElement {
  const show = useContext(Show);
  const queries = useQueryClient();
  const refresh = (): Promise<void> => queries.invalidateQueries({ queryKey: ['identity'] });
  const run = async (): Promise<void> => {
    try {
      await act();
    } catch (error) {
      void refresh();
      throw error;
    }
    await refresh();
    say(done);
  };
  return (
    <Question {...rest} act={run} close={() => show(undefined)}>
      <div className="form">{children}</div>
    </Question>
  );
}
