// Runs the SDK's encounter detection for the signed-in user.

import { openEncounters, type Encounters } from '@kith/sdk/encounters';
import { computed, effect, signal, untracked } from '@preact/signals';
import { kith } from '../../../src/api/client.ts';
import { encountersPurpose } from '../../../src/store/nearby.ts';
import { lastError, outbox, type OutboxItem } from '../../../src/store/outbox.ts';
import { beforeErase, savedPlaces } from '../../../src/store/persist.ts';
import { onEvent } from '../../../src/store/sync.ts';
import { serverNow } from '../../../src/store/time.ts';
import { foreground } from '../lifecycle.ts';
import { fixInterval, forgetFix, isAtPrivatePlace, privatePlaces, updateFix } from './private-places.ts';
import { requestPermission, scanner, stopRadio, update } from './scanner.ts';
import { strings } from './strings.ts';

const encounters = signal<Encounters | undefined>(undefined);

export const status = computed(() => encounters.value?.status.value ?? 'off');

/** isTurningOn is true while the app waits for the permission or the server. */
export const isTurningOn = signal(false);

export async function turnOn() {
  isTurningOn.value = true;
  try {
    if (await requestPermission()) await encounters.peek()?.turnOn();
  } catch (error) {
    lastError.value = (error as Error).message;
  } finally {
    isTurningOn.value = false;
  }
}

export const turnOff = () => encounters.peek()?.turnOff();

export async function startEncounters() {
  await stopRadio();
  const opened = await openEncounters(kith, { scanner, isAtPrivatePlace, now: serverNow });
  encounters.value = opened;
  beforeErase.add(async () => {
    opened.close();
    await stopRadio();
  });
  foreground.subscribe((isOpen) => isOpen && update()); // The user may have changed the permission.
  turnOnAfterConsent();
  watchLocation();
  turnOffWithoutPrivatePlaces();
}

const givesConsent = ({ method, request }: OutboxItem) =>
  method === 'Consents.Give' && (request as { purpose?: string }).purpose === encountersPurpose;

/** A consent that was given on another device does not turn on this phone. */
function turnOnAfterConsent() {
  let hasAgreedHere = false;
  effect(() => {
    if (outbox.value.some(givesConsent)) hasAgreedHere = true;
  });
  onEvent((event) => {
    if (event.type !== 'ConsentGiven' || event.body.purpose !== encountersPurpose || !hasAgreedHere) return;
    hasAgreedHere = false;
    void turnOn();
  });
}

/** The location is needed only to avoid private places. */
function watchLocation() {
  const needsLocation = computed(() => status.value !== 'off' && privatePlaces.value.length > 0);
  effect(() => {
    if (!needsLocation.value) return forgetFix();
    if (foreground.value) untracked(updateFix);
    const timer = setInterval(updateFix, fixInterval);
    return () => clearInterval(timer);
  });
}

/** Withdrawing the consent to Nearby deletes the private places. Detection must not continue at those places. */
function turnOffWithoutPrivatePlaces() {
  let hadPlaces = false;
  privatePlaces.subscribe((places) => {
    if (hadPlaces && !savedPlaces.get() && status.peek() !== 'off') {
      void turnOff();
      lastError.value = strings.placesDeleted;
    }
    hadPlaces = places.length > 0;
  });
}
