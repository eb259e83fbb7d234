// The check that precedes a consent whose feature may use a service outside the server's region.

import type { ConsentItem } from '@kith/sdk/types';
import { Slot } from '../slot.ts';
import { consents } from '../store/consents.ts';

export const crossBorderPurpose = 'cross_border';

/** Shows the consent sheet, and resolves to whether the user agreed. */
export const crossBorderSheets = new Slot<[], Promise<boolean>>();

export const askCrossBorder = async (): Promise<boolean> => crossBorderSheets.first() ?? false;

/** confirmTransfer asks for the cross-border consent if `consent` lacks it. It is false if the user declines. */
export const confirmTransfer = async (consent?: ConsentItem) =>
  !consent?.needs_cross_border ||
  consents.value.some((c) => c.purpose === crossBorderPurpose && c.given) ||
  askCrossBorder();
