# Helpers for each suite's run script. See "Interoperability tests" in CONTRIBUTING.md.
set -euo pipefail
: "${INTEROP_CACHE:?is not set; run this through make interop}"

entry=$(realpath "$(dirname "$0")")
export HF_HOME=$INTEROP_CACHE/huggingface HF_HUB_DISABLE_TELEMETRY=1 OMP_NUM_THREADS=1 PYTHONNOUSERSITE=1
export SERVER_BINARY=$TEST_KITH_BIN # for web/test/server.mjs

fail() { echo "${entry##*/}: $1" >&2; exit 1; }

# skip REASON ends a suite that cannot run here. 77 is the conventional status of a skipped test.
skip() { echo "${entry##*/}: skipped: $1" >&2; exit 77; }

# require PROGRAM HINT fails unless PROGRAM is installed.
require() { command -v "$1" >/dev/null || fail "$1 is not installed. $2"; }

# await COMMAND... waits up to two minutes for the command to succeed. On a timeout, it prints ./*.log.
await() {
	local deadline=$((SECONDS + 120))
	until "$@" >/dev/null 2>&1; do
		((SECONDS < deadline)) || fail "timed out waiting for $*: $(tail ./*.log)"
		sleep 0.2
	done
}

# use_environment installs the suite's environment.yml, unless it is cached, and puts it on PATH.
use_environment() {
	local prefix=$INTEROP_CACHE/${entry##*/}-env spec=$entry/environment.yml
	if ! cmp -s "$spec" "$prefix/environment.yml"; then
		require micromamba 'See https://mamba.readthedocs.io/en/latest/installation/micromamba-installation.html'
		echo "Installing into $prefix"
		rm -rf "$prefix"
		MAMBA_ROOT_PREFIX=$INTEROP_CACHE/mamba PIP_NO_CACHE_DIR=1 PIP_QUIET=1 \
			micromamba create --quiet --yes --override-channels --channel conda-forge --prefix "$prefix" --file "$spec"
		cp "$spec" "$prefix/"
	fi
	PATH=$prefix/bin:$PATH
}

# download_model REPOSITORY COMMIT fetches a model from Hugging Face, unless it is cached, and sets model_dir.
download_model() {
	model_dir=$INTEROP_CACHE/models/$2/${1##*/}
	[ -d "$model_dir" ] && return
	hf download --quiet "$1" --revision "$2" --include '*.json' --include '*.txt' --include model.safetensors --local-dir "$model_dir.partial"
	mv "$model_dir.partial" "$model_dir"
}

# start_server COMMAND... runs a model server on a free loopback port until the script exits. It
# waits for GET /health, and exports MODEL_URL.
start_server() {
	local port log=$INTEROP_CACHE/${entry##*/}.log timeout_seconds=600 started=$SECONDS
	require curl 'Install it with your package manager.'
	port=$(python -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')
	echo "Starting $1; its log is $log"
	"$@" --host 127.0.0.1 --port "$port" >"$log" 2>&1 &
	server_pid=$!
	trap 'kill "$server_pid" 2>/dev/null && wait "$server_pid" || true' EXIT
	until curl --silent --fail --noproxy '*' --max-time 10 --output /dev/null "http://127.0.0.1:$port/health"; do
		kill -0 "$server_pid" 2>/dev/null || fail "$1 has exited: $(tail "$log")"
		((SECONDS - started < timeout_seconds)) || fail "$1 is not ready after $timeout_seconds s"
		sleep 1
	done
	export MODEL_URL=http://127.0.0.1:$port/v1
}
