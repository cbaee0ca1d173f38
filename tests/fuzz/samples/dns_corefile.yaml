- |
  . {
    file /etc/coredns/data z.test { fallthrough f.z.test }
    log a.b.z.test x.sub.z.test w.z.test { class denial }
  }
  ---
  $TTL 60
  @ SOA ns admin ( 1 2 3 4 5 )
  w CNAME web.d.svc.cluster.local.
  *.b A 192.0.2.1
  sub NS ns.other.
- |
  . {
    hosts /etc/coredns/data
    import /etc/coredns/*.conf
    log 1.2.0.192.in-addr.arpa a.w.test
  }
  ---
  192.0.2.1 h.test *.w.test # comment
- |
  (common) {
    cache 5
  }
  import data
  ---
  a.test, 10.0.0.0/9 fd00::/9 {
    import common
    forward . 192.0.2.1
  }
- |
  . {
    template ANY ANY t.test ip-1.t.test {
      match ^ip-(?P<n>[0-9]+)[.]
      answer "{{ .Name }} 5 {{ .Class }} A 10.0.0.{{ .Group.n }}" "{{ .Name }} CNAME {{ index .Match 1 }}.{{ .Zone }}"
      fallthrough
    }
    rewrite continue name regex (.*)\.r\.test ip-{1}.t.test answer auto
    log 7.r.test
  }
