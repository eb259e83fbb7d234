package socket

import (
	"errors"
	"fmt"
	"os"
	"reflect"
	"syscall"
	"time"

	"github.com/panjf2000/gnet/v2"
	"golang.org/x/sys/unix"
)

// A parker lets an event loop wait for its sockets in Go's own poller. gnet waits in a system call instead, during
// which the runtime's monitor thread wakes up about 60 times. At low rates, that costs more than the loop's work.
//
// It is an epoll instance that watches gnet's. It reports only one event per wait, so that a busy loop wakes no other thread.
type parker struct {
	file    *os.File
	raw     syscall.RawConn
	watched int  // gnet's epoll descriptor
	armed   bool // the next event will be reported
	events  [1]unix.EpollEvent
	poll    func(fd uintptr) bool // pollOnce, as a value that is allocated once
}

func newParker(of gnet.EventLoop) (*parker, error) {
	fd, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("create an epoll instance: %w", err)
	}
	// gnet does not export the descriptor. TestLoop_ParksWhileIdle fails if it renames these fields.
	p := &parker{watched: int(reflect.ValueOf(of).Elem().FieldByName("poller").Elem().FieldByName("fd").Int())}
	p.poll = p.pollOnce
	err = errors.Join(unix.SetNonblock(fd, true), unix.EpollCtl(fd, unix.EPOLL_CTL_ADD, p.watched, &unix.EpollEvent{}))
	p.file = os.NewFile(uintptr(fd), "epoll")
	if err == nil {
		p.raw, err = p.file.SyscallConn()
	}
	if err != nil {
		p.close()
		return nil, fmt.Errorf("watch an event loop: %w", err)
	}
	return p, nil
}

// wait blocks until gnet has an event, or interrupt has been called since the last reset. After an error it returns
// at once, and gnet then waits by itself.
func (p *parker) wait() { _ = p.raw.Read(p.poll) }

// pollOnce reports whether wait should end.
func (p *parker) pollOnce(fd uintptr) bool {
	if !p.armed {
		p.events[0].Events = unix.EPOLLIN | unix.EPOLLONESHOT
		if unix.EpollCtl(int(fd), unix.EPOLL_CTL_MOD, p.watched, &p.events[0]) != nil {
			return true
		}
	}
	n, err := unix.EpollWait(int(fd), p.events[:], 0)
	p.armed = n == 0 && err == nil
	return !p.armed
}

// interrupt ends the current or next wait. Any goroutine can call it. Like reset, it fails only after close.
func (p *parker) interrupt() { _ = p.file.SetReadDeadline(time.Unix(1, 0)) }
func (p *parker) reset()     { _ = p.file.SetReadDeadline(time.Time{}) }
func (p *parker) close()     { _ = p.file.Close() }
