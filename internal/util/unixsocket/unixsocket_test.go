package unixsocket

import (
	"errors"
	"fmt"
	"net"
	"os"
	"runtime"
	"strings"
	"syscall"
	"testing"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func TestListenReplacesOnlyDeadSockets(t *testing.T) {
	t.Chdir(t.TempDir())
	dead := must(net.ListenUnix("unix", &net.UnixAddr{Name: "a"}))
	dead.SetUnlinkOnClose(false)
	if err := errors.Join(dead.Close(), os.WriteFile("file", nil, 0o600), os.Mkdir("dir", 0o700), os.Symlink("a", "link")); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"file", "dir", "link"} {
		if _, err := Listen(name); err == nil || !strings.Contains(err.Error(), "is not a socket") {
			t.Errorf("%s: %v", name, err)
		}
	}
	l := must(Listen("a"))
	if _, err := Listen("a"); !errors.Is(err, syscall.EADDRINUSE) {
		t.Errorf("a socket in use: %v", err)
	}
	_ = must(net.Dial("unix", "a")).Close()
	_ = l.Close()
	if left := must(os.ReadDir(".")); len(left) != 3 {
		t.Errorf("the files are %v, want all but the socket", left)
	}
	if _, err := Listen(strings.Repeat("x", 200)); err == nil || !strings.Contains(err.Error(), "has 200") {
		t.Errorf("a long path: %v", err)
	}
}

func TestCloseLeavesTheSocketOfASuccessor(t *testing.T) {
	t.Chdir(t.TempDir())
	first := must(Listen("a"))
	if err := os.Remove("a"); err != nil {
		t.Fatal(err)
	}
	defer must(Listen("a")).Close()
	_ = first.Close()
	if _, err := os.Lstat("a"); err != nil {
		t.Error(err)
	}
}

func TestClientCannotChooseItsAddress(t *testing.T) {
	t.Chdir(t.TempDir())
	l := must(Listen("a"))
	defer l.Close()
	defer must(net.DialUnix("unix", &net.UnixAddr{Name: "10.0.0.1:1"}, &net.UnixAddr{Name: "a"})).Close()
	c := must(l.Accept())
	defer c.Close()
	want := "unix:"
	if runtime.GOOS == "linux" {
		want = fmt.Sprintf("unix-uid-%d:", os.Getuid())
	}
	if got := c.RemoteAddr().String(); !strings.HasPrefix(got, want) || !IsClient(got) {
		t.Errorf("got %s, want %s", got, want)
	}
	defer must(net.Dial("unix", "a")).Close()
	second := must(l.Accept())
	defer second.Close()
	if second.RemoteAddr().String() == c.RemoteAddr().String() { // limits would take them for one connection
		t.Errorf("two connections are called %s", c.RemoteAddr())
	}
}

func TestServerName(t *testing.T) {
	for path, want := range map[string]string{"localhost:2379": "localhost", "127.0.0.1:1": "127.0.0.1", "/run/a.sock": "a.sock", "/run/ä b": "localhost"} {
		if got := ServerName(path); got != want {
			t.Errorf("%s: got %s, want %s", path, got, want)
		}
	}
}
