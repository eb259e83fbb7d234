package certs_test

import (
	"context"
	"crypto/x509"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"kith.example/gateway/certs"
)

// The server loads changed certificate files without a restart. It rejects an invalid certificate and logs the reason.
func TestFiles_ReloadOnChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		files := newFiles(t)
		log := &logBuffer{}
		goodPair(t, "first.example").write(t, files)
		s, err := certs.New(files, certs.Deps{Log: log.logger()})
		must(t, err)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go s.Run(ctx)
		look := func() {
			time.Sleep(30 * time.Second) // Run checks the files three times. In a synctest bubble this takes no time.
			synctest.Wait()
		}
		look()
		if text := log.take(); text != "" {
			t.Errorf("nothing has changed, and the log says %s", text)
		}
		next := goodPair(t, "second.example")
		for _, c := range []struct {
			name string
			pair pair
			want string
		}{
			{"the certificate without its key", pair{next.cert, goodPair(t, "x").key}, "do not match"},
			{"an empty certificate", pair{nil, next.key}, "has no certificate in PEM format, or is truncated"},
			{"half a certificate", pair{next.cert[:len(next.cert)/2], next.key}, "has no certificate in PEM format, or is truncated"},
			{"an empty key", pair{next.cert, nil}, "has no private key in PEM"},
			{"half a key", pair{next.cert, next.key[:len(next.key)/2]}, "has no private key in PEM"},
			{
				"one that has ended",
				newPair(t, "x", newKey(t), time.Now().Add(-time.Minute)),
				"the certificate expired on 1999-12-31 23:59 UTC, so clients will reject it: renew it",
			},
			{"one that is not valid yet", newPair(t, "x", newKey(t), time.Now().Add(9*time.Hour), func(c *x509.Certificate) {
				c.NotBefore = time.Now().Add(8 * time.Hour)
			}), "is not valid before 2000-01-01 08:00 UTC"},
		} {
			c.pair.write(t, files)
			look()
			got := servedName(t, s, "")
			text := log.take()
			if got != "first.example" ||
				strings.Count(text, "\n") != 1 ||
				!strings.Contains(text, "keeping the previous certificate") ||
				!strings.Contains(text, c.want) {
				t.Errorf("%s: %s is shown, and the log says\n%swant one line with %q", c.name, got, text, c.want)
			}
		}
		must(t, os.Remove(files.Key))
		look()
		if got, text := servedName(t, s, ""), log.take(); got != "first.example" || !strings.Contains(text, "no such file") {
			t.Errorf("without a file %s is shown, and the log says %s", got, text)
		}
		next.write(t, files)
		look()
		if got := servedName(t, s, ""); got != "second.example" {
			t.Errorf("%s is shown, and the log says %s", got, log.take())
		}
	})
}

// Files that are still being written are not read yet, so that no error about half a
// file is logged.
func TestFiles_IgnorePartialWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		files := newFiles(t)
		log := &logBuffer{}
		goodPair(t, "first.example").write(t, files)
		s, err := certs.New(files, certs.Deps{Log: log.logger()})
		must(t, err)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go s.Run(ctx)
		time.Sleep(5 * time.Second)
		next := goodPair(t, "second.example")
		pair{next.cert, nil}.write(t, files)
		time.Sleep(10 * time.Second)
		next.write(t, files)
		time.Sleep(30 * time.Second)
		synctest.Wait()
		if got, text := servedName(t, s, ""), log.take(); got != "second.example" || strings.Contains(text, "ERROR") {
			t.Errorf("%s is shown, and the log says %s", got, text)
		}
	})
}

// The server must be able to restart even if its certificate has expired.
func TestFiles_UseExpiredAsLastResort(t *testing.T) {
	files := newFiles(t)
	log := &logBuffer{}
	metrics := prometheus.NewRegistry()
	ended := time.Now().Add(-time.Minute).Truncate(time.Second)
	newPair(t, "first.example", newKey(t), ended).write(t, files)
	s, err := certs.New(files, certs.Deps{Log: log.logger(), Metrics: metrics})
	must(t, err)
	if text := log.take(); !strings.Contains(text, "level=ERROR") || !strings.Contains(text, "so clients will reject it: renew it") {
		t.Errorf("the log says %s", text)
	}
	if err := files.Check(time.Now()); err == nil || !strings.Contains(err.Error(), "tls.cert: "+files.Cert+": the certificate expired on") {
		t.Errorf("a check says %v", err)
	}
	if err := s.Warning(); err == nil || !strings.Contains(err.Error(), "(first.example): renew the certificate") {
		t.Errorf("the warning is %v", err)
	}
	families, err := metrics.Gather()
	must(t, err)
	if got := families[0].GetMetric()[0].GetGauge().GetValue(); got != float64(ended.Unix()) {
		t.Errorf("%s = %v, want %d", families[0].GetName(), got, ended.Unix())
	}

	goodPair(t, "second.example").write(t, files)
	s.Reload(files)
	if got := servedName(t, s, ""); got != "second.example" || s.Warning() != nil {
		t.Errorf("%s is shown, and the warning is %v", got, s.Warning())
	}
}

func TestFiles_WarnBeforeExpiry(t *testing.T) {
	for days, want := range map[int]bool{90: false, 15: false, 13: true} {
		files := newFiles(t)
		newPair(t, "chat.example.com", newKey(t), time.Now().Add(time.Duration(days)*24*time.Hour), func(c *x509.Certificate) {
			c.NotBefore = c.NotAfter.Add(-90 * 24 * time.Hour)
		}).write(t, files)
		s, err := certs.New(files, certs.Deps{})
		must(t, err)
		if err := s.Warning(); (err != nil) != want {
			t.Errorf("%d days before the end the warning is %v", days, err)
		}
	}
}

// Certbot writes cert.pem, which lacks the issuer's certificate, next to fullchain.pem.
// Browsers accept the wrong file, but apps do not.
func TestFiles_WarnOfMissingIssuer(t *testing.T) {
	files := newFiles(t)
	log := &logBuffer{}
	newPair(t, "chat.example.com", newKey(t), time.Now().Add(time.Hour), func(c *x509.Certificate) {
		c.IssuingCertificateURL = []string{"http://ca.example/issuer"}
	}).write(t, files)
	_, err := certs.New(files, certs.Deps{Log: log.logger()})
	must(t, err)
	if text := log.take(); !strings.Contains(text, "fullchain.pem") {
		t.Errorf("the log says %s", text)
	}
	if err := files.Check(time.Now()); err == nil || !strings.Contains(err.Error(), "fullchain.pem") {
		t.Errorf("a check says %v", err)
	}
}

// Reload switches to new certificate paths immediately. If the files do not exist yet, the next Reload tries again.
func TestFiles_ReloadNewPaths(t *testing.T) {
	files, other := newFiles(t), newFiles(t)
	goodPair(t, "first.example").write(t, files)
	s, err := certs.New(files, certs.Deps{})
	must(t, err)
	s.Reload(other)
	if got := servedName(t, s, ""); got != "first.example" {
		t.Errorf("without files %s is shown", got)
	}
	goodPair(t, "second.example").write(t, other)
	s.Reload(other)
	if got := servedName(t, s, ""); got != "second.example" {
		t.Errorf("%s is shown", got)
	}
}
