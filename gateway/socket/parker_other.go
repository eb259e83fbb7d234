//go:build !linux

package socket

import (
	"errors"

	"github.com/panjf2000/gnet/v2"
)

// A parker exists only on Linux. Elsewhere, gnet waits by itself.
type parker struct{}

func newParker(gnet.EventLoop) (*parker, error) { return nil, errors.ErrUnsupported }

func (*parker) wait()      {}
func (*parker) interrupt() {}
func (*parker) reset()     {}
func (*parker) close()     {}
