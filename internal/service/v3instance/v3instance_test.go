package v3instance

import (
	"errors"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/service"
)

func TestV3KeyWithoutALease(t *testing.T) {
	expect := func(id, value string, want error) {
		t.Helper()
		if _, err := Parse(id, value, false); !errors.Is(err, want) {
			t.Errorf("%s = %s: got %v, want %v", id, value, err, want)
		}
	}
	for value := range strings.FieldsSeq(`10.0.0.5 10.0.0.5:80 ::1 [fd00::1]:80 web1:8080 pg1.example.com db.example.de. db.internal
		localhost http://web1 https://a.example/api grpc://web1:9000 unix:///run/a /run/a.sock
		{"address":"web1"} {"weight":3} {"Op":0,"Addr":"web1","Metadata":null}`) {
		expect("a", value, nil)
	}
	for value := range strings.FieldsSeq(`hunter2 30s 1.5 1.5s v1.2.3 true 8080 12:30 user:password john.doe app.log run.sh eyJh.eyJz.SflK
		a@example.com /var/log 0.0.0.0:80 :80 10.0.0.0/8 s3://bucket/a postgres://u:pw@db:5432/a https://token@a.example https://a.example?key=k
		https://a.example/#token=t http://db/app;password=x
		{} [1] {broken {"password":"x"} {"host":"db","port":5432} {"Addr":"db:6379","Password":"x"}
		{"address":"a@example.com"} {"address":"redis://:pw@db:6379"}`) {
		expect("a", value, service.ErrSetting)
	}
	expect("10.0.0.5:80", "", nil)
	for host := range strings.FieldsSeq("pg1.example.edu pg2.acme.cloud db.corp nas.home.arpa.") {
		expect("12", host, nil)
		expect("pg1", host, nil)
		expect("a", host, nil)
		expect(host, "", nil)
		expect("smtp_host", host, service.ErrDoubtful)
		expect("config/1", host, service.ErrSetting)
	}
	expect("1", "web1", service.ErrDoubtful)
	expect("file1", "data.zip", service.ErrSetting)
	expect("http2", "true", service.ErrSetting)
	expect("enabled", "", service.ErrSetting)
	expect("eu/a", "web1:80", nil)
	expect("config/smtp_host", "smtp.example.com", service.ErrSetting)
	expect("certificate", strings.Repeat("x", service.MaxValueBytes+1), service.ErrSetting)
	if _, err := Parse("a", `{"address":"a:1","weight":256}`, false); err == nil || errors.Is(err, service.ErrSetting) {
		t.Errorf("a mistake in an instance: %v", err)
	}
}
