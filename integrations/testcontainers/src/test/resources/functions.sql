CALL FLOTILLA_SET_PLACEMENT('allow_java', 'true');
CREATE ALIAS root FOR 'java.lang.Math.sqrt';
