package clients

import (
	"bytes"
	"errors"
	"fmt"
	"net/http/httptest"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
)

// minNodeMajor and minNodeMinor are the oldest supported version of Node.js, which Debian 12 ships. Before 18.19, the
// test runner cannot limit how many files run concurrently.
const minNodeMajor, minNodeMinor = 18, 19

// mainCases is the file of JavaScript cases that also runs under -short.
const mainCases = "npm/messaging.test.mjs"

// install is the command that installs everything that may be missing.
const install = "sudo apt-get install -y nodejs npm curl chromium khal && npm ci --prefix test/clients"

// requirePrograms skips the test if a program is not installed. CI recognizes the
// message and treats the skip as a failure.
func requirePrograms(t testing.TB, names ...string) {
	t.Helper()
	for _, name := range names {
		if _, err := exec.LookPath(name); err != nil {
			t.Skipf("missing program: %s", name)
		}
	}
}

// requireNode checks Node.js and the npm packages.
func requireNode(t testing.TB) {
	t.Helper()
	requirePrograms(t, "node")
	requirePackages(t)
	out, err := exec.Command("node", "--version").Output()
	must(t, err)
	var major, minor int
	_, err = fmt.Sscanf(string(out), "v%d.%d", &major, &minor)
	if err != nil || major < minNodeMajor || major == minNodeMajor && minor < minNodeMinor {
		t.Fatalf("node is %s, and the clients need v%d.%d; run: %s", bytes.TrimSpace(out), minNodeMajor, minNodeMinor, install)
	}
}

// requirePackages checks the npm packages.
func requirePackages(t testing.TB) {
	t.Helper()
	if _, err := os.Stat("node_modules/centrifuge/package.json"); err != nil {
		requirePrograms(t, "node", "npm")
		t.Fatal("the npm packages are missing; run: npm ci --prefix test/clients")
	}
}

// The npm client's tests are JavaScript files in the npm directory. They call the controller over HTTP to start
// servers, get tokens and break connections.
func TestNPM(t *testing.T) {
	t.Parallel()
	requireNode(t)
	t.Run("main path", func(t *testing.T) {
		t.Parallel()
		runNode(t, defaultServer.node(t), []string{mainCases})
	})
	t.Run("other cases", func(t *testing.T) {
		if testing.Short() {
			t.Skip("slow")
		}
		t.Parallel()
		files := slices.DeleteFunc(caseFiles(t), func(file string) bool { return file == mainCases })
		runNode(t, defaultServer.node(t), files)
	})
}

// The npm client must work over TLS 1.2 and 1.3, on the port that also serves HTTP, while the certificate is replaced
// repeatedly.
func TestNPM_OverTLS(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	files := newCertificate(t)
	s, host := newTLSServer(t, files.settings())
	must(t, s.run())
	for _, version := range []string{"--tls-max-v1.2", "--tls-min-v1.3"} {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			runNode(t, s, []string{mainCases, "npm/recovery.test.mjs"},
				"NODE_OPTIONS="+version, "NODE_TLS_REJECT_UNAUTHORIZED=0") // The tests connect to servers by address.
		})
	}
	t.Run("replacing", func(t *testing.T) {
		t.Parallel()
		for range 50 {
			before, err := peerCertificate(host, "localhost", nil)
			must(t, err)
			files.renew(t)
			must(t, s.cmd.Process.Signal(syscall.SIGHUP))
			until(t, func() error {
				now, err := peerCertificate(host, "localhost", nil)
				if err == nil && now.Equal(before) {
					err = errors.New("the server still shows the old certificate")
				}
				return err
			})
		}
	})
}

// runNode runs files with cases against a server.
func runNode(t *testing.T, s *server, files []string, env ...string) {
	t.Helper()
	requireNode(t)
	controlServer := httptest.NewServer(control(t, s))
	t.Cleanup(controlServer.Close)
	cmd := exec.Command("node", append([]string{"--test", "--test-reporter=tap", "--test-concurrency=4"}, files...)...)
	cmd.Env = append(append(environment(), "KITH_TEST_CONTROL="+controlServer.URL), env...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Errorf("node --test: %v\n%s", err, out)
		return
	}
	for line := range strings.Lines(string(out)) {
		if strings.HasPrefix(line, "# pass ") {
			t.Log(strings.TrimSpace(line))
		}
	}
}

// npm may download the packages from any registry, but the lock file fixes their
// content.
func TestNPM_LockNamesNoRegistry(t *testing.T) {
	lock, err := os.ReadFile("package-lock.json")
	must(t, err)
	if strings.Contains(string(lock), `"resolved"`) {
		t.Error("package-lock.json says where packages were downloaded from; .npmrc keeps that out of it")
	}
	if packages := strings.Count(string(lock), `"node_modules/`); strings.Count(string(lock), `"integrity"`) != packages {
		t.Errorf("not each of the %d packages in package-lock.json has its hash", packages)
	}
}
