package clients

import (
	"flag"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

var interop = flag.Bool("interop", false, "run the tests whose programs test/interop/bots/run installs")

func requireInterop(t *testing.T) {
	if !*interop {
		t.Skip("run it with: make interop ONLY=bots")
	}
}

func TestBotsInterop_PythonTelegramBot(t *testing.T) {
	requireInterop(t)
	testLibrary(t, func(t *testing.T, b *botAccount) { b.run(t, "python3", "bots/python_telegram_bot.py") })
}

const alertmanagerConfig = `
route: {receiver: kith, group_wait: 0s}
receivers:
  - name: kith
    telegram_configs:
      - api_url: %s
        bot_token: %q
        chat_id: -%d
        message: '<b>{{ .CommonLabels.alertname }}</b>: {{ .CommonAnnotations.summary }}'
`

func TestBotsInterop_Alertmanager(t *testing.T) {
	requireInterop(t)
	b := startBotServer(t).createBot(t)
	group := b.managedChat(t, "Groups.Create")
	dir := t.TempDir()
	address := net.JoinHostPort(loopback(), "19093")
	config := filepath.Join(dir, "alertmanager.yml")
	must(t, os.WriteFile(config, fmt.Appendf(nil, alertmanagerConfig, b.server.url(""), b.Token, group.id), 0o600))
	b.run(t, "prometheus-alertmanager", "--config.file="+config, "--storage.path="+dir, "--web.listen-address="+address, "--cluster.listen-address=")

	const alerts = `[{"labels": {"alertname": "DiskFull"}, "annotations": {"summary": "\"data\" has < 1% free"}}]`
	until(t, func() error {
		resp, err := httpClient.Post("http://"+address+"/api/v2/alerts", "application/json", strings.NewReader(alerts))
		if err != nil {
			return err
		}
		return resp.Body.Close()
	})
	if got, want := group.awaitReply(t, `{"length":8,"type":"bold"}`).text(), `DiskFull: "data" has < 1% free`; got != want {
		t.Errorf("alert = %q, want %q", got, want)
	}
}
