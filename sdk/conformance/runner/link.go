package main

import (
	"bytes"
	"context"
	"net"
	"strings"
	"sync"
	"time"
)

const (
	packetBytes   = 1400 // A slow link delivers a large frame in pieces of this size.
	windowPackets = 256  // The packets in flight, per connection and direction.
)

type direction int

const (
	toServer direction = iota
	toClient
)

// link is a TCP relay that imitates a mobile network. It does not parse or change the data.
type link struct {
	url, target string
	trace       *trace
	close       context.CancelFunc // Closes the listener and all connections, which ends all goroutines.

	mu            sync.Mutex // Guards the fields below.
	roundTrip     time.Duration
	bitsPerSecond int          // In each direction, shared by all connections. Zero is unlimited.
	busyUntil     [2]time.Time // By direction, when the last packet will have been transmitted.
	blackHoles    int          // A connection works until this changes.
	bytes         int          // In both directions, excluding discarded data.
	lastArrival   time.Time
}

type packet struct {
	data    []byte
	arrival time.Time
}

func newLink(ctx context.Context, targetURL string, t *trace) (*link, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	l := &link{url: "http://" + listener.Addr().String(), target: strings.TrimPrefix(targetURL, "http://"), trace: t}
	ctx, l.close = context.WithCancel(ctx)
	context.AfterFunc(ctx, func() { listener.Close() })
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			go l.serve(ctx, client)
		}
	}()
	return l, nil
}

func (l *link) serve(ctx context.Context, client net.Conn) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	context.AfterFunc(ctx, func() { client.Close() })
	l.mu.Lock()
	generation := l.blackHoles
	handshake := l.roundTrip
	l.mu.Unlock()
	isDead := func() bool { return l.blackHoleCount() != generation }
	time.Sleep(handshake)
	origin, err := net.Dial("tcp", l.target)
	if err != nil {
		return
	}
	context.AfterFunc(ctx, func() { origin.Close() })
	var relays sync.WaitGroup
	relays.Go(func() { l.relay(client, origin, toServer, isDead) })
	relays.Go(func() { l.relay(origin, client, toClient, isDead) })
	relays.Wait()
}

// relay copies one direction of a connection. A dead connection delivers nothing, not even its end.
func (l *link) relay(from, to net.Conn, dir direction, isDead func() bool) {
	inFlight := make(chan packet, windowPackets)
	go func() {
		defer close(inFlight)
		buffer := make([]byte, packetBytes)
		for {
			n, err := from.Read(buffer)
			if err != nil {
				return
			}
			if !isDead() {
				inFlight <- packet{bytes.Clone(buffer[:n]), l.transmit(dir, n)}
			}
		}
	}()
	for p := range inFlight {
		time.Sleep(time.Until(p.arrival))
		if !isDead() {
			_, _ = to.Write(p.data) // The other direction handles a closed connection.
		}
	}
	if !isDead() {
		to.Close()
	}
}

// transmit counts a packet, and returns when it arrives.
func (l *link) transmit(dir direction, size int) time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	delay := max(0, time.Until(l.busyUntil[dir]))
	if l.bitsPerSecond > 0 {
		delay += time.Duration(8*size) * time.Second / time.Duration(l.bitsPerSecond)
	}
	if l.roundTrip > 0 { // Otherwise the proxy's trace is more useful.
		l.trace.add("%c %d bytes", "><"[dir], size)
	}
	l.bytes += size
	l.busyUntil[dir] = time.Now().Add(delay)
	arrival := l.busyUntil[dir].Add(l.roundTrip / 2)
	if arrival.After(l.lastArrival) {
		l.lastArrival = arrival
	}
	return arrival
}

func (l *link) setSpeed(roundTrip time.Duration, bitsPerSecond int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.roundTrip = roundTrip
	l.bitsPerSecond = bitsPerSecond
}

// blackHole makes the open connections discard all data. New connections work.
func (l *link) blackHole() {
	l.trace.add("black hole")
	l.mu.Lock()
	defer l.mu.Unlock()
	l.blackHoles++
}

func (l *link) blackHoleCount() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.blackHoles
}

// traffic returns the bytes so far, and the time since the last one arrived.
func (l *link) traffic() (total int, idle time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.bytes, time.Since(l.lastArrival)
}
