package v3instance

import (
	"errors"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/service"
)

func TestV3KeyWithoutALease(t *testing.T) {
	const instance, resembles, setting = "an instance", "a setting that resembles one", "a setting"
	expect := func(id, value, want string) {
		t.Helper()
		_, err := Parse(id, value, false)
		similar := Resembles(id, value, false)
		holds := map[string]bool{
			instance:  err == nil && similar,
			resembles: errors.Is(err, service.ErrSetting) && similar,
			setting:   errors.Is(err, service.ErrSetting) && !similar,
		}
		if !holds[want] {
			t.Errorf("%s = %s is not %s: %v, and Resembles is %v", id, value, want, err, similar)
		}
	}
	for value := range strings.FieldsSeq(`{"address":"web1"} {"address":"10.0.0.5:80","weight":3,"tags":["a"]} {"address":"unix:///run/a"}
		{"Op":0,"Addr":"web1","Metadata":null}`) {
		expect("a", value, instance)
	}
	for value := range strings.FieldsSeq(`redis:7 10.0.0.5 10.0.0.5:80 ::1 [fd00::1]:80 web1:8080 pg1.example.com db.example.de. db.internal
		localhost http://web1 https://a.example/api grpc://web1:9000 unix:///run/a /run/a.sock {"weight":3} {"address":""} {"address":null}`) {
		expect("a", value, resembles)
	}
	for value := range strings.FieldsSeq(`hunter2 30s 1.5 1.5s v1.2.3 true 8080 12:30 user:password john.doe app.log run.sh eyJh.eyJz.SflK
		a@example.com /var/log 0.0.0.0:80 :80 10.0.0.0/8 s3://bucket/a postgres://u:pw@db:5432/a https://token@a.example https://a.example?key=k
		https://a.example/#token=t http://db/app;password=x
		{} [1] {broken {"password":"x"} {"host":"db","port":5432} {"Addr":"db:6379","Password":"x"}
		{"address":"a@example.com"} {"address":"redis://:pw@db:6379"}`) {
		expect("a", value, setting)
	}
	expect("10.0.0.5:80", "", resembles)
	for host := range strings.FieldsSeq("pg1.example.edu pg2.acme.cloud db.corp nas.home.arpa.") {
		expect("12", host, resembles)
		expect("pg1", host, resembles)
		expect("a", host, resembles)
		expect(host, "", resembles)
		expect("smtp_host", host, setting)
		expect("config/1", host, setting)
	}
	expect("1", "web1", setting)
	expect("file1", "data.zip", setting)
	expect("http2", "true", setting)
	expect("enabled", "", setting)
	expect("eu/a", "web1:80", resembles)
	expect("config/smtp_host", "smtp.example.com", setting)
	expect("certificate", strings.Repeat("x", service.MaxValueBytes+1), setting)
	if _, err := Parse("a", `{"address":"a:1","weight":256}`, false); err == nil || errors.Is(err, service.ErrSetting) {
		t.Errorf("a mistake in an instance: %v", err)
	}
}
