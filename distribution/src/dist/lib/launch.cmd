@echo off
rem launch.cmd PROGRAM: sets _java, _options and _jar, for the launchers in bin.
rem The program reads its arguments from _BLOCKDB_ARGUMENTS. java.exe would expand wildcards in them, and replace the
rem characters that the system's code page lacks.

rem A java.exe in the working directory must not run.
set NoDefaultCurrentDirectoryInExePath=1
set _java_major=0
if defined BLOCKDB_JAVA_HOME set "_java=%BLOCKDB_JAVA_HOME%\bin\java.exe"
if defined BLOCKDB_JAVA_HOME call :read_version
if %_java_major% geq 17 goto found
if defined JAVA_HOME set "_java=%JAVA_HOME%\bin\java.exe"
if defined JAVA_HOME call :read_version
if %_java_major% geq 17 goto found
set _java=java.exe
call :read_version
if %_java_major% geq 17 goto found
>&2 echo %1: no Java 17 or newer found. Looked at BLOCKDB_JAVA_HOME, JAVA_HOME and the PATH.
>&2 echo Install a JDK 17 or newer, or set JAVA_HOME to where one is.
exit /b 1

:found
set _options=-Dfile.encoding=UTF-8 -Dchronicle.analytics.disable=true
if %_java_major% geq 23 set _options=%_options% --sun-misc-unsafe-memory-access=allow
pushd "%~dp0"
for %%j in (%1-*.jar) do set _jar=%%~nxj
popd
set "_jar=%~dp0%_jar%"
exit /b 0

rem This option starts no JVM. Java 8 lacks it, and prints no version.
:read_version
for /f "tokens=2 delims=.+- " %%v in ('call "%%_java%%" --full-version 2^>nul') do set _java_major=%%v
exit /b 0
