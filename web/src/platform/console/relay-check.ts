// Tests a TURN server from the operator's browser, which is outside the server's firewall as users are.

/**
 * RelayResult is the outcome of checkRelay:
 *
 * - `reachable`: data passed through the relay in both directions.
 * - `rejected`: the server responded, but refused the allocation.
 * - `no_data`: the server created the allocations, but did not forward packets between them.
 * - `unreachable`: the server did not respond.
 * - `unsupported`: the browser could not run the check.
 */
export type RelayResult = 'reachable' | 'rejected' | 'no_data' | 'unreachable' | 'unsupported';

/** A firewall drops packets silently, so the check gives up after this many milliseconds. */
const checkTimeout = 10_000;

/** WebRTC reports this error code if it cannot reach a server. Lower codes come from the server. */
const serverUnreachable = 701;

/** checkRelay opens a data channel between two connections that can use only the given TURN server. */
export async function checkRelay(server: RTCIceServer): Promise<RelayResult> {
  const connections: RTCPeerConnection[] = [];
  let timer = 0;
  try {
    return await new Promise<RelayResult>((resolve, reject) => {
      let failure: RelayResult = 'unreachable';
      timer = self.setTimeout(() => resolve(failure), checkTimeout);

      /** describe returns a connection's offer or answer as soon as it has a relayed address. */
      const describe = (connection: RTCPeerConnection) =>
        new Promise<RTCSessionDescription>((described) => {
          connection.onicecandidateerror = ({ errorCode }) => {
            if (errorCode < serverUnreachable) failure = 'rejected';
          };
          connection.onicecandidate = ({ candidate }) => {
            if (!candidate?.candidate) return resolve(failure);
            connection.onicecandidate = connection.onicecandidateerror = null;
            described(connection.localDescription!);
          };
          connection.setLocalDescription().catch(reject);
        });

      const connect = async () => {
        const config: RTCConfiguration = { iceServers: [server], iceTransportPolicy: 'relay' };
        const [caller, callee] = [new RTCPeerConnection(config), new RTCPeerConnection(config)];
        connections.push(caller, callee);
        caller.createDataChannel('check').onopen = () => resolve('reachable');
        await callee.setRemoteDescription(await describe(caller));
        await caller.setRemoteDescription(await describe(callee));
        failure = 'no_data';
      };
      connect().catch(reject);
    });
  } catch {
    return 'unsupported';
  } finally {
    clearTimeout(timer);
    for (const connection of connections) connection.close();
  }
}
