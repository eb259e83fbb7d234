import { useEffect } from 'preact/hooks';
import { Radio } from '../../../ui/rows.tsx';
import { closeSheet, Sheet } from '../../../ui/sheet.tsx';
import { chooseDevice } from '../devices.ts';
import { activeCall, chosenDevices, devices, localMedia } from '../state.ts';
import { strings } from '../strings.ts';

/** DeviceSheet chooses the microphone, camera and speaker. */
export function DeviceSheet() {
  const ended = !activeCall.value || activeCall.value.end;
  useEffect(() => {
    if (ended) closeSheet();
  }, [ended]);
  const { audio, video, screen } = localMedia.value;
  return (
    <Sheet title={strings.devices}>
      <div class="scroll">
        <Choice kind="audioinput" track={audio} />
        <Choice kind="videoinput" track={screen ? undefined : video} />
        {'setSinkId' in HTMLMediaElement.prototype && <Choice kind="audiooutput" />}
      </div>
    </Sheet>
  );
}

function Choice({ kind, track }: { kind: MediaDeviceKind; track?: MediaStreamTrack }) {
  const list = devices.value.filter((d) => d.kind === kind && d.deviceId); // The ID is empty without permission.
  if (!list.length) return null;
  const id = track?.getSettings().deviceId ?? chosenDevices.value[kind];
  const current = list.find((d) => d.deviceId === id) ?? list[0];
  const title = strings.deviceKinds[kind];
  return (
    <section class="call-devices" aria-label={title}>
      <h3 class="small soft">{title}</h3>
      <ul class="rows">
        {list.map((d, i) => (
          <Radio
            key={d.deviceId}
            group={kind}
            name={d.label || `${title} ${i + 1}`}
            on={d === current}
            choose={() => void chooseDevice(kind, d.deviceId)}
          />
        ))}
      </ul>
    </section>
  );
}
