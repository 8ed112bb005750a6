<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="{{x .Verdict.Scenario}}" tests="{{len .Verdict.Expectations}}" failures="{{.Failed}}" errors="{{if .Interrupted}}1{{else}}0{{end}}" time="{{.Wall.Seconds}}" timestamp="{{.Started.Format "2006-01-02T15:04:05"}}">
    <properties>
      <property name="engine" value="{{x .Verdict.Engine}}"/>
      <property name="seed" value="{{.Verdict.Seed}}"/>
      <property name="version" value="{{x .Verdict.Version}}"/>
      <property name="file" value="{{x .File}}"/>
    </properties>
{{- range .Verdict.Expectations}}
    <testcase name="{{x .Name}} {{x .Want}}" classname="hearsay.{{x $.Verdict.Engine}}" time="0">
      {{- if not .OK}}<failure message="got {{x .Got}}">want {{x .Want}}, got {{x .Got}}</failure>{{end}}</testcase>
{{- end}}
    <system-out>{{range .Warnings}}{{x .}}
{{end}}{{range .Wrong}}{{x .}}
{{end}}</system-out>
  </testsuite>
</testsuites>
