import { toChildArray, type ComponentChildren, type VNode } from 'preact';
import { expect, test } from 'vitest';
import { Switch } from './rows.tsx';

type Node = VNode<{ children?: ComponentChildren; role?: string }>;

/** rolesIn returns the explicit roles in a tree, and renders its components, which must not use hooks. */
const rolesIn = (children: ComponentChildren): string[] =>
  (toChildArray(children) as Node[]).flatMap(({ type, props }) => {
    if (typeof type === 'function') return rolesIn((type as (props: object) => Node)(props));
    return props ? [props.role ?? [], rolesIn(props.children)].flat() : [];
  });

test('a switch is neither on nor off until its value has loaded', () => {
  expect(rolesIn(Switch({ name: 'History', on: undefined, set() {} }))).not.toContain('switch');
  expect(rolesIn(Switch({ name: 'History', on: false, set() {} }))).toEqual(['switch']);
});
