# Fuzzes the scenarios of a repository on GitLab (docs/how-to/ci.md).
#
# Scenarios that run programs as nodes need user namespaces, which a job cannot
# enable. GitLab.com's hosted Linux runners are privileged, and so allow them. For
# your own Docker runner, add this to its config.toml (docs/reference/platforms.md):
#
#   [runners.docker]
#   privileged = true
wringer:
  image: $CI_REGISTRY_IMAGE/wringer:0.4.0
  script: wringer-ci scenarios/ --for 3min
  artifacts:
    when: always
    paths: [wringer-findings]
    reports: {junit: junit.xml}
