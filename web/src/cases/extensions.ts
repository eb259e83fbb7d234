// The components that other features add to "Help and support".

import type { ComponentType } from 'preact';
import type { CasePanelProps } from './types.ts';

/** helpRows follow "Contact support". Each renders a HelpRow. */
export const helpRows: ComponentType[] = [];

/** ownCasePanels follow the messages of the user's own case. A panel returns null if it does not apply. */
export const ownCasePanels: ComponentType<CasePanelProps>[] = [];
