package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"kith.example/internal/filestore"
)

const (
	// movePollInterval is how often kith files move asks for a node's progress.
	movePollInterval = 100 * time.Millisecond
	// moveReportInterval is how often it prints the progress.
	moveReportInterval = 10 * time.Second
)

// FilesMoveCmd moves uploaded files from the disks of all nodes to S3.
type FilesMoveCmd struct{ AdminFlags }

// Help returns the detailed help for `kith files move`.
func (FilesMoveCmd) Help() string {
	return "Examples:\n\n  kith files move\n\n" +
		"First set files.s3 on every node, and restart the nodes one at a time. Then run this command once, on any node. " +
		"The server stays online, and stores new uploads in S3.\n\n" +
		"A file is deleted from the disk only after its copy has been read back from S3. If the command is interrupted, run it again."
}

// Run implements `kith files move`.
func (c *FilesMoveCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *FilesMoveCmd) Execute(out io.Writer) error {
	var plan filestore.FileMovePlan
	if err := c.call(context.Background(), http.MethodPost, "/admin/files/move/plan", struct{}{}, &plan); err != nil {
		return err
	}
	damaged, err := c.moveAll(out, plan.Nodes)
	if err == nil && len(damaged) > 0 && len(plan.Nodes) > 1 { // A later node may have had intact copies.
		damaged, err = c.moveAll(out, damaged)
	}
	switch {
	case err != nil:
		return fmt.Errorf("%w; run kith files move again to resume", err)
	case len(damaged) > 0:
		return fmt.Errorf("damaged files remain on %s; restore them from a backup or delete them, and run kith files move again", strings.Join(damaged, ", "))
	case len(plan.Unreachable) > 0:
		return fmt.Errorf("cannot reach %s, where files may remain; run kith files move again when all nodes are running", strings.Join(plan.Unreachable, ", "))
	}
	_, err = fmt.Fprintln(out, "No files remain on the disk. To look for missing and orphaned files in S3, run kith files check.")
	return err
}

// moveAll moves the files of one node after another, so that each file is uploaded once. It returns the nodes that
// have damaged files.
func (c *FilesMoveCmd) moveAll(out io.Writer, nodes []string) (damaged []string, err error) {
	for _, node := range nodes {
		p, err := c.move(out, node)
		if err != nil {
			return nil, fmt.Errorf("move the files of %s: %w", node, err)
		}
		for _, name := range p.Damaged {
			fmt.Fprintf(out, "%s: %s is damaged\n", node, name)
		}
		if p.Remains {
			damaged = append(damaged, node)
		}
	}
	return damaged, nil
}

// move starts a node's move, or joins the running one, and waits until it ends.
func (c *FilesMoveCmd) move(out io.Writer, node string) (filestore.FileMoveProgress, error) {
	req := filestore.FileMoveRequest{Node: node, Start: true}
	for reported := time.Now(); ; time.Sleep(movePollInterval) {
		var p filestore.FileMoveProgress
		if err := c.call(context.Background(), http.MethodPost, "/admin/files/move", req, &p); err != nil {
			return p, err
		}
		req.Start = false
		if !p.Running || time.Since(reported) >= moveReportInterval {
			reported = time.Now()
			fmt.Fprintf(out, "%s: moved %s, %s\n", node, plural(p.Objects, "file"), humanize.IBytes(uint64(p.Bytes)))
		}
		switch {
		case p.Running:
		case p.Error != "":
			return p, errors.New(p.Error)
		case p.Remains && len(p.Damaged) == 0:
			return p, errors.New("the node has restarted")
		default:
			return p, nil
		}
	}
}
