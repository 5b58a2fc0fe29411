import { createContext, useContext, useState } from 'react';
import type { ComponentProps, ReactElement, ReactNode } from 'react';
import { Question } from '../../parts/question.tsx';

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

/** A `Question` that closes in its `DialogHost`. */
export function Dialog({ children, ...rest }: DialogProps): ReactElement {
  const show = useContext(Show);
  return (
    <Question {...rest} close={() => show(undefined)}>
      <div className="form">{children}</div>
    </Question>
  );
}
