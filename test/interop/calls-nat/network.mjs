// Builds a small internet from network namespaces. The servers run in the namespace of this process.
//
//   home1 (192.168.1.2) ── router1 (198.18.1.2) ──┐
//                                                 ├── servers (203.0.113.1)
//   home2 (192.168.2.2) ── router2 (198.18.2.2) ──┘
//
// Browsers allow the camera only on HTTPS or loopback, so the pages keep their loopback URLs. DNAT rules at both ends
// send those connections through the routers, so that signaling loses packets too.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { networkInterfaces } from 'node:os';

export const serverAddress = '203.0.113.1';
export const turnPort = 3478;

/** Each router drops this share of the packets in each direction. Unlike netem, nftables is in most kernels. */
export const lossPercent = 5;

const sh = (script) => execFileSync('sh', ['-ec', script], { encoding: 'utf8' });
const shIn = (namespace, script) =>
  execFileSync('ip', ['netns', 'exec', namespace, 'sh', '-ec', script], { encoding: 'utf8' });

export function createInternet() {
  assert.deepEqual(Object.keys(networkInterfaces()), [], 'not in a new network namespace; use make interop');
  sh(`
    ip link set lo up
    ip address add ${serverAddress}/32 dev lo
    sysctl -q net.ipv4.ip_forward=1 net.ipv4.conf.all.route_localnet=1
    nft 'table ip web {
      chain inbound {
        type nat hook prerouting priority -100
        ip daddr ${serverAddress} tcp dport != ${turnPort} dnat to 127.0.0.1
      }
    }'`);
}

let homes = 0;

/** A Home is a private network behind a NAT router. */
export class Home {
  #n = ++homes;
  #router = `router${this.#n}`;
  namespace = `home${this.#n}`;

  /**
   * A symmetric NAT picks a random port for each destination, which defeats hole punching. `blocks` is "udp" or "tcp",
   * and forces the other protocol to the relay. With packet loss, Chromium can otherwise settle on either.
   */
  constructor({ symmetric = false, blocks } = {}) {
    const n = this.#n;
    sh(`
      ip netns add ${this.#router}
      ip netns add ${this.namespace}
      ip link add name isp${n} up type veth peer name wan netns ${this.#router}
      ip address add 198.18.${n}.1/24 dev isp${n}`);
    shIn(
      this.#router,
      `
      ip link set wan up
      ip link add name lan up type veth peer name eth0 netns ${this.namespace}
      ip address add 192.168.${n}.1/24 dev lan
      sysctl -q net.ipv4.ip_forward=1
      nft 'table ip router {
        chain unsolicited {
          type filter hook input priority 0; policy drop
        }
        chain forwarded {
          type filter hook forward priority 0
          ${blocks ? `${blocks} dport ${turnPort} drop` : ''}
          numgen random mod 100 < ${lossPercent} counter drop
          counter accept
        }
        chain outbound {
          type nat hook postrouting priority 100
          oifname wan masquerade ${symmetric ? 'fully-random' : ''}
        }
      }'`,
    );
    shIn(
      this.namespace,
      `
      ip link set lo up
      ip link set eth0 up
      sysctl -q net.ipv4.conf.all.route_localnet=1
      nft 'table ip web {
        chain destination {
          type nat hook output priority -100
          ip daddr 127.0.0.1 meta l4proto tcp dnat to ${serverAddress}
        }
        chain source {
          type nat hook postrouting priority 100
          ip saddr 127.0.0.1 oifname eth0 masquerade
        }
      }'`,
    );
    this.setAddresses(2);
  }

  /** setAddresses sets the last byte of the private and public addresses. A change breaks all connections. */
  setAddresses(host) {
    for (const [namespace, device, subnet] of [
      [this.#router, 'wan', `198.18.${this.#n}`],
      [this.namespace, 'eth0', `192.168.${this.#n}`],
    ]) {
      shIn(
        namespace,
        `
        ip address flush dev ${device}
        ip address add ${subnet}.${host}/24 dev ${device}
        ip route add default via ${subnet}.1`,
      );
    }
  }

  /** packets returns the router's counters. */
  packets() {
    const [dropped, forwarded] = shIn(this.#router, 'nft list chain ip router forwarded')
      .match(/(?<=packets )\d+/g)
      .map(Number);
    return { dropped, forwarded };
  }
}
