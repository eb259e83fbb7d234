// Connects Leaflet to Preact. Leaflet handles the projection, tiles, shapes and gestures. Preact renders the
// pins and controls. Leaflet is several times smaller than MapLibre, and needs no WebGL.

import './trusted-types.ts'; // Must run before Leaflet.
import { useSignal } from '@preact/signals';
import L from 'leaflet';
import 'leaflet/dist/leaflet.css';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { nativeApp } from '../../api/platform.ts';
import type { Point } from '../../ui/geo.ts';
import { Icon, type IconName } from '../../ui/icons.tsx';
import { formatDistance } from './distance.ts';
import { strings } from './strings.ts';
import { tileLayer } from './tile-layer.ts';
import { tiles } from './tiles.ts';
import type { MapProps, Shape, Viewport } from './view.tsx';

/** maxZoom is the closest zoom level that nearly all tile hosts serve. */
const maxZoom = 18;
/** The space between fitted points and the map's edge, and the maximum length of the scale bar, in px. */
const [padding, maxScaleBar] = [36, 80];

export function LeafletMap(props: MapProps) {
  const box = useRef<HTMLDivElement>(null);
  const map = useSignal<L.Map | undefined>(undefined);
  useLayoutEffect(() => {
    const created = L.map(box.current!, {
      maxZoom,
      zoomControl: false,
      attributionControl: false,
      zoomAnimation: false, // The overlay cannot follow a CSS transition.
      trackResize: false,
      keyboard: !props.still,
      scrollWheelZoom: !props.pick, // In a form, the wheel scrolls the form.
    }).setView([0, 0], 0);
    map.value = created;
    return () => void created.remove();
  }, []);
  return (
    <>
      <div class={props.still ? 'map-canvas still' : 'map-canvas'} ref={box} role="img" aria-label={props.label} />
      {map.value && <Layers map={map.value} {...props} />}
    </>
  );
}

function Layers({ map, fit, zoom, shapes = [], overlay, still, pick, localOnly }: MapProps & { map: L.Map }) {
  // Longitudes are kept within 180° of the first point, so that neighbors across the date line stay together.
  const origin = fit[0]!.longitude ?? 0;
  const latLng = ({ latitude = 0, longitude = 0 }: Point) =>
    L.latLng(latitude, L.Util.wrapNum(longitude, [origin - 180, origin + 180]));
  const [moved, recenter] = useFit(map, L.latLngBounds(fit.map(latLng)), zoom);
  const source = localOnly && nativeApp ? undefined : tiles.value;

  useEffect(() => {
    if (!source) return;
    const layer = tileLayer(source.tile_url).addTo(map);
    return () => void layer.remove();
  }, [source]);

  useLayoutEffect(() => {
    const layer = L.layerGroup(shapes.map((shape) => pathOf(shape, latLng))).addTo(map);
    return () => void layer.remove();
  }, [JSON.stringify(shapes)]);

  useEffect(() => {
    if (!pick) return;
    const click = ({ latlng }: L.LeafletMouseEvent) => pick({ latitude: latlng.lat, longitude: latlng.wrap().lng });
    map.on('click', click);
    return () => void map.off('click', click);
  }, [pick]);

  const view = viewportOf(map, latLng);
  return (
    <>
      <div class="map-overlay">{overlay?.(view)}</div>
      <ScaleBar perKm={view.perKm} />
      {source && (
        <a class="map-credit" href={source.attribution_link} target="_blank" rel="noopener noreferrer">
          {source.attribution}
        </a>
      )}
      {!still && (
        <span class="map-controls card">
          <Control name={strings.zoomIn} icon="plus" act={() => map.zoomIn()} />
          <Control name={strings.zoomOut} icon="minus" act={() => map.zoomOut()} />
          {moved && <Control name={strings.recenter} icon="place" act={recenter} />}
        </span>
      )}
    </>
  );
}

/**
 * useFit keeps `bounds` in view until the user moves the map, and rerenders the component whenever the view
 * changes. It returns whether the user has moved the map, and a function that undoes this.
 */
function useFit(map: L.Map, bounds: L.LatLngBounds, zoom: number) {
  const [moved, resizes, moves] = [useSignal(false), useSignal(0), useSignal(0)];
  const fitting = useRef(false);
  useLayoutEffect(() => {
    map.on('move', () => {
      moved.value ||= !fitting.current;
      moves.value++;
    });
    const observer = new ResizeObserver(() => resizes.value++);
    observer.observe(map.getContainer());
    return () => observer.disconnect();
  }, []);
  useLayoutEffect(() => {
    const { clientWidth, clientHeight } = map.getContainer();
    if (Math.min(clientWidth, clientHeight) <= 2 * padding) return; // The map is hidden.
    fitting.current = true;
    map.invalidateSize();
    if (!moved.value) map.fitBounds(bounds, { maxZoom: zoom, padding: [padding, padding], animate: false });
    fitting.current = false;
  }, [bounds.toBBoxString(), zoom, resizes.value, moved.value]);
  void moves.value;
  const recenter = () => {
    map.stop().getContainer().focus(); // The button disappears.
    moved.value = false;
  };
  return [moved.value, recenter] as const;
}

function pathOf(shape: Shape, latLng: (p: Point) => L.LatLng) {
  const style = (className: string) => ({ className, interactive: false });
  if ('area' in shape) return L.polygon(shape.area.map(latLng), style('map-area'));
  if ('line' in shape) return L.polyline(shape.line.map(latLng), style('map-line'));
  return L.circle(latLng(shape.center), { ...style('map-area'), radius: shape.radius, stroke: false });
}

function viewportOf(map: L.Map, latLng: (p: Point) => L.LatLng): Viewport {
  const size = map.getSize();
  const center = size.divideBy(2);
  return {
    size: [size.x, size.y],
    perKm: 1000 / map.distance(map.containerPointToLatLng(center), map.containerPointToLatLng(center.add([1, 0]))),
    project(p) {
      const { x, y } = map.latLngToContainerPoint(latLng(p)).subtract(center);
      return [x, y];
    },
  };
}

const Control = ({ name, icon, act }: { name: string; icon: IconName; act: () => void }) => (
  <button type="button" class="icon" aria-label={name} title={name} onClick={act}>
    <Icon name={icon} />
  </button>
);

/** ScaleBar shows the largest round distance that fits: 1, 2 or 5 times a power of 10. */
function ScaleBar({ perKm }: { perKm: number }) {
  const power = 10 ** Math.floor(Math.log10(maxScaleBar / perKm));
  const km = power * ([5, 2].find((n) => n * power * perKm <= maxScaleBar) ?? 1);
  return (
    <span class="ruler" aria-hidden="true" style={{ width: `${km * perKm}px` }}>
      {formatDistance(km)}
    </span>
  );
}
