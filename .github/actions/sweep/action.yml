# Sweeps the scenarios of another repository (docs/how-to/ci.md).
name: Wringer sweep
description: Runs scenarios with many seeds, and fails on any failure that no committed file declares as known.

inputs:
  scenarios:
    description: Scenario files or directories, separated by spaces
    default: scenarios/
  duration:
    description: Wall-clock time budget of the sweep
    default: 3min
  command:
    description: "`fuzz` adds generated faults, and `sweep` only runs the scenarios as they are written"
    default: fuzz
  arguments:
    description: Additional flags for that command
    default: ""
  program:
    description: Path of your own binary that is built with the Wringer library. If empty, the Wringer release is downloaded
    default: ""
  name:
    description: Name of the artifact. Must be unique for each sweep in a repository
    default: wringer

runs:
  using: composite
  steps:
    - name: Download Wringer
      if: inputs.program == ''
      shell: bash
      env:
        GH_TOKEN: ${{ github.token }}
        REPOSITORY: ${{ github.action_repository }}
        TAG: ${{ github.action_ref }}
      run: |
        mkdir -p "$RUNNER_TEMP/wringer"
        gh release download "$TAG" --repo "$REPOSITORY" --pattern 'wringer-*-linux-x86_64.tar.gz' --output - |
          tar xz --strip-components=1 -C "$RUNNER_TEMP/wringer"

    # Scenarios that run programs as nodes need user namespaces, which Ubuntu 24.04
    # restricts. The setting affects the whole machine, so it is changed only on
    # GitHub's own runners, which are discarded after the job.
    - name: Enable user namespaces
      shell: bash
      run: |
        allowed() { unshare --map-root-user --pid --fork --mount-proc true 2>/dev/null; }
        if ! allowed && [ "$RUNNER_ENVIRONMENT" = github-hosted ]; then
          sudo -n sysctl kernel.apparmor_restrict_unprivileged_userns=0 2>/dev/null || true
        fi
        allowed || echo "::notice::User namespaces are forbidden here, so scenarios cannot run programs as nodes." \
          "Container job: add the options --cap-add SYS_ADMIN --security-opt seccomp=unconfined" \
          "--security-opt apparmor=unconfined --security-opt systempaths=unconfined." \
          "Self-hosted Ubuntu runner: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0"

    - name: Sweep
      shell: bash
      env:
        PROGRAM: ${{ inputs.program }}
        COMMAND: ${{ inputs.command }}
        SCENARIOS: ${{ inputs.scenarios }}
        DURATION: ${{ inputs.duration }}
        ARGUMENTS: ${{ inputs.arguments }}
      run: |
        read -ra words <<< "$COMMAND $SCENARIOS $ARGUMENTS"
        WRINGER=${PROGRAM:-$RUNNER_TEMP/wringer/bin/wringer} \
          "$GITHUB_ACTION_PATH/../../../scripts/ci/wringer-ci" "${words[@]}" --for "$DURATION" --github

    - name: Upload reports and capsules
      if: always()
      uses: actions/upload-artifact@v7
      with:
        name: ${{ inputs.name }}-findings
        path: |
          wringer-findings/
          junit.xml
        if-no-files-found: ignore
